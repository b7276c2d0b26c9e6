// @ts-check
// What the overview says about each node: its result in a cycle, or else its requested cpu. Pure.
import { count, percent } from '../format.js';

/** @typedef {{name: string, cpu: number, state: string, verdict?: string}} Tile */
/** @typedef {{name: string, share?: number, look: string, marks: string[], text: string}} Cell see elements/node-shades.js */
/** @typedef {{cells: Cell[], legend: string[][]}} Picture the legend has a look or a mark, and its words */

/** @type {Record<string, string[]>} */
const CLOSED = { cordoned: ['off', 'cordoned'], not_ready: ['down', 'not ready'] };

/** @param {Tile[]} tiles @param {{names: string[], totals: number[] | null, bins: number[]}} rows @returns {Picture} */
export function describeResults(tiles, { names, totals, bins }) {
  const known = new Map((totals ?? []).flatMap((total, row) => (bins[row] === 1 ? [[names[row], total]] : [])));
  return describeTotals(tiles, known, Boolean(totals), 'not examined');
}

/** The results of the user's own scheduler. @param {Tile[]} tiles @param {import('../rows/types.js').Reported} reported */
export function describeReported(tiles, reported) {
  const verdicts = new Map(Object.entries(reported.verdicts));
  const judged = tiles.map((tile) => ({ ...tile, verdict: verdicts.get(tile.name) }));
  return describeTotals(judged, new Map(Object.entries(reported.totals)), false, 'not reported');
}

/**
 * @param {Tile[]} tiles @param {Map<string, number>} known totals by node
 * @param {boolean} isRanked whether a feasible node without a total ranks below those
 * @param {string} unexamined the words for a node without a verdict @returns {Picture}
 */
function describeTotals(tiles, known, isRanked, unexamined) {
  const [lowest, highest] = [Math.min(...known.values()), Math.max(...known.values())];
  const passed = isRanked ? 'ranks lower' : 'passes';
  const cells = tiles.map(({ name, verdict }) => {
    const total = known.get(name);
    if (total !== undefined) {
      return {
        name,
        look: 'total',
        share: highest > lowest ? (total - lowest) / (highest - lowest) : 1,
        marks: [],
        text: `total ${count(total)}`,
      };
    }
    if (verdict) return { name, look: 'rejected', marks: [], text: `rejected (${verdict})` };
    if (verdict === '') return { name, look: 'passed', marks: [], text: passed };
    return { name, look: 'unexamined', marks: [], text: unexamined };
  });
  const legend = known.size ? [['total', `total ${count(lowest)} to ${count(highest)}`]] : [];
  const looks = { passed: isRanked ? 'ranked lower' : 'passed', rejected: 'rejected', unexamined };
  return { cells, legend: [...legend, ...countLooks(cells, Object.entries(looks))] };
}

/** @param {Cell[]} cells @param {string[][]} looks each with its words */
function countLooks(cells, looks) {
  return looks.flatMap(([look, words]) => {
    const nodes = cells.filter((cell) => cell.look === look).length;
    return nodes ? [[look, `${count(nodes)} ${words}`]] : [];
  });
}

/** @param {Tile[]} tiles @returns {Picture} */
export function describeUsage(tiles) {
  const cells = tiles.map(({ name, cpu, state }) => {
    const [look, words] = CLOSED[state] ?? [''];
    return { name, share: cpu, look, marks: [], text: `${words ? `${words}, ` : ''}cpu ${percent(cpu)}` };
  });
  return { cells, legend: [['', 'cpu requested, 0 to 100%'], ...countLooks(cells, Object.values(CLOSED))] };
}

/** Mark the nodes of a workload that is changing. @param {Picture} picture @param {{name: string, new: string[], old: string[]}} workload */
export function markWorkload({ cells, legend }, workload) {
  const words = workload.old.length
    ? { new: `new ${workload.name}`, old: `only old ${workload.name}` }
    : { new: workload.name, old: '' };
  for (const version of /** @type {const} */ (['new', 'old'])) {
    const nodes = new Set(workload[version]);
    for (const cell of cells.filter(({ name }) => nodes.has(name))) {
      cell.marks.push(version);
      cell.text += `, has ${words[version]}`;
    }
    if (nodes.size) legend.push([version, words[version]]);
  }
}
