// @ts-check
// What the overview says about each node: its result in a cycle, or else its requested cpu. Pure.
import { count, percent } from '../format.js';
import { SHADES } from './overview.js';

/** @typedef {import('./overview.js').Tile} Tile */
/** @typedef {import('./overview.js').Cell} Cell */
/** @typedef {{cells: Cell[], legend: string[][]}} Picture the legend has a sign's name and its words */

/** @type {Record<string, string>} */
const CLOSED = { cordoned: 'cordoned', not_ready: 'not ready' };

/** @param {Tile[]} tiles @param {{names: string[], totals: number[] | null, bins: number[]}} rows @returns {Picture} */
export function describeResults(tiles, { names, totals, bins }) {
  const known = new Map((totals ?? []).flatMap((total, row) => (bins[row] === 1 ? [[names[row], total]] : [])));
  const [lowest, highest] = [Math.min(...known.values()), Math.max(...known.values())];
  const passed = totals ? 'ranks lower' : 'passes';
  const cells = tiles.map(({ name, verdict }) => {
    const total = known.get(name);
    if (total !== undefined) return { name, shade: highest > lowest ? (total - lowest) / (highest - lowest) : 1, marks: [], text: `total ${count(total)}` };
    if (verdict) return { name, shade: SHADES.rejected, marks: ['rejected'], text: `rejected (${verdict})` };
    if (verdict === '') return { name, shade: SHADES.passed, marks: [], text: passed };
    return { name, shade: SHADES.unexamined, marks: [], text: 'not examined' };
  });
  const legend = known.size ? [['total', `total ${count(lowest)} to ${count(highest)}`]] : [];
  for (const [sign, words] of /** @type {[keyof SHADES, string][]} */ ([['passed', totals ? 'ranked lower' : 'passed'], ['rejected', 'rejected'], ['unexamined', 'not examined']])) {
    const nodes = cells.filter((cell) => cell.shade === SHADES[sign]).length;
    if (nodes) legend.push([sign, `${count(nodes)} ${words}`]);
  }
  return { cells, legend };
}

/** @param {Tile[]} tiles @returns {Picture} */
export function describeUsage(tiles) {
  const cells = tiles.map(({ name, cpu, state }) => {
    if (CLOSED[state]) return { name, shade: SHADES.rejected, marks: ['closed'], text: `${CLOSED[state]}, cpu ${percent(cpu)}` };
    return { name, shade: Math.min(1, cpu), marks: [], text: `cpu ${percent(cpu)}` };
  });
  const closed = cells.filter((cell) => cell.marks.length).length;
  return { cells, legend: [['cpu', 'cpu requested, 0 to 100%'], ...(closed ? [['closed', `${count(closed)} cordoned or not ready`]] : [])] };
}

/** Mark the nodes of a workload that is changing. @param {Picture} picture @param {{name: string, new: string[], old: string[]}} workload */
export function markWorkload({ cells, legend }, workload) {
  const words = workload.old.length ? { new: `new ${workload.name}`, old: `only old ${workload.name}` } : { new: workload.name, old: '' };
  for (const version of /** @type {const} */ (['new', 'old'])) {
    const nodes = new Set(workload[version]);
    for (const cell of cells.filter(({ name }) => nodes.has(name))) {
      cell.marks.push(version);
      cell.text += `, has ${words[version]}`;
    }
    if (nodes.size) legend.push([version, words[version]]);
  }
}
