// @ts-check
// The data of the map and reduce view (`MapReduceView` in dashboard/cycles/schemas.py), and the words for it.
import { count, plural } from './format.js';

/**
 * @typedef {'raw' | 'normalized' | 'weighted'} Layer
 * @typedef {{name: string, short: string, weight: number, state: string, worker: string, lower_is_better: boolean,
 *   raw_range: number[] | null}} Column
 * @typedef {Record<Layer, (number[] | null)[]> & {names: string[], zones: string[], totals: number[] | null}} Rows
 * @typedef {{first: number, last: number, worker: string, shown: number}} MapRange
 * @typedef {{name: string, text: string, answer: string}} Step
 * @typedef {{node: string, algorithm: string, steps: Step[], reduce: Step[], weigh: Step[]}} Example
 * @typedef {{number: number, algorithms: Column[], rows: Rows, feasible: number, ranges: MapRange[], execution: string,
 *   skipped: string[], constant: {name: string, points: number | null}[], examples: Example[], winner: string,
 *   tie: {count: number, seed: number} | null}} View
 */

/** @type {{layer: Layer, title: string, phase: string, about: string}[]} */
export const LAYERS = [
  { layer: 'raw', title: 'Raw', phase: 'Map', about: 'Each task scores a range of nodes' },
  { layer: 'normalized', title: 'Normalized', phase: 'Reduce', about: 'Each column is scaled to 0–100' },
  { layer: 'weighted', title: 'Weighted', phase: 'Sum', about: 'Each column times its weight' },
];

/** @param {{rows: Rows}} view @param {Layer} layer */
export const hasLayer = ({ rows }, layer) => rows[layer].some(Boolean);

/**
 * Remove what the cycle does not show yet, because it is turned back to an earlier phase.
 * @param {View} view @param {{rows: Rows, winner: string}} cycle
 * @returns {View}
 */
export function limitToPhase(view, cycle) {
  const rows = { ...view.rows, totals: cycle.rows.totals && view.rows.totals };
  for (const { layer } of LAYERS) if (!hasLayer(cycle, layer)) rows[layer] = rows[layer].map(() => null);
  return { ...view, rows, winner: cycle.winner && view.winner, tie: cycle.winner ? view.tie : null };
}

/**
 * The view as a cycle for the heatmap of one layer. A layer that is not computed yet has empty cells.
 * @param {View} view @param {Layer} layer
 */
export function selectLayer(view, layer) {
  const empty = view.algorithms.map(() => null);
  return hasLayer(view, layer) ? view : { ...view, rows: { ...view.rows, raw: empty, normalized: empty } };
}

/** The column with the most to show: of those that Reduce scales, the longest calculation. @param {View} view */
export function findExampleColumn({ algorithms, examples }) {
  const columns = algorithms.map(({ name, state }, at) => ({ name, isScaled: state === 'set', steps: examples[at]?.steps.length ?? 0 }));
  return columns.sort((a, b) => Number(b.isScaled) - Number(a.isScaled) || b.steps - a.steps)[0].name;
}

/** What stands under a column's name. @param {View} view @param {Column} column @param {Layer} layer */
export function describeColumn(view, column, layer) {
  if (layer === 'weighted') return `×${column.weight}`;
  if (!hasLayer(view, layer)) return '…';
  if (layer === 'raw') return [...new Set(column.raw_range)].join(column.raw_range?.some((end) => end < 0) ? '…' : '–');
  if (column.state !== 'set') return 'same';
  return column.lower_is_better ? 'reversed' : 'scaled';
}

/** A bracket's title and node count. @param {MapRange} range @param {number} index */
export function describeRange({ first, last, worker, shown }, index) {
  const title = { '': `range ${index + 1}`, core: 'in process' }[worker] ?? `worker ${worker}`;
  return [title, shown < last - first ? `${shown} of ${count(last - first)}` : plural(shown, 'node')];
}

/** The heading and sentence on how the node was selected. @param {View} view */
export function describeSelection({ rows: { names, totals }, winner, tie }) {
  if (!totals) return ['Select', 'It waits for the totals.'];
  const [best, next] = totals.toSorted((a, b) => b - a);
  if (tie) return ['Random tie-break', `${plural(tie.count, 'node has', 'nodes have')} ${best}. Seed ${tie.seed} picked ${winner}.`];
  if (winner && totals[names.indexOf(winner)] < best) return ['Another choice', `The real scheduler chose ${winner}.`];
  if (best === next) return ['A tie', `Several nodes have ${best}.`];
  return ['No tie', `${names[totals.indexOf(best)]} leads by ${plural(best - next, 'point')}.`];
}

/** The points that every node has from the plugins that are left out. @param {View} view */
export const sumConstant = ({ constant }) => constant.reduce((sum, { points }) => sum + (points ?? 0), 0);
