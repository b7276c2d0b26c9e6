// @ts-check
// A cycle's rows with scores that the server did not put there: those of running tasks, or of edited weights. Pure.
import { applyPreview } from '../weights.js';
import { getTaskKey } from './parts.js';

/** @typedef {import('./types.js').RowsView} RowsView */
/** @typedef {import('./types.js').NodeRow} NodeRow */

/** @param {RowsView} view */
export const listNodes = ({ nodes, groups }) => [...nodes, ...groups.flatMap((group) => group.nodes)];

/**
 * @param {RowsView} view
 * @param {{algorithms: {name: string}[], rows: import('./parts.js').Rows, tasks: import('./parts.js').Task[]}} cycle as progress.js has filled it
 * @returns {RowsView}
 */
export function overlayProgress(view, { algorithms, rows, tasks }) {
  const { scores } = view;
  if (!scores) return view;
  const places = scores.algorithms.map((column) => algorithms.findIndex(({ name }) => name === column.name));
  const layers = { raw: places.map((at) => rows.raw[at]), normalized: places.map((at) => rows.normalized[at]), failed: [] };
  const finished = new Map([...scores.tasks, ...tasks].filter(({ kind }) => kind !== 'phase').map((task) => [getTaskKey(task), task]));
  return { ...view, scores: { ...scores, rows: { ...rows, ...layers }, tasks: [...finished.values()] } };
}

/** The nodes that lead under edited weights. @param {import('../weights.js').Preview} preview @param {number} size */
export const listLeading = ({ order, rows }, size) => order.slice(0, size).map((row) => rows.names[row]);

/**
 * With `isRanked`, the leading rows become those of the preview at once. A new one has no pods until the server sends it.
 * @param {RowsView} view @param {import('../weights.js').Preview} preview @param {boolean} isRanked @returns {RowsView}
 */
export function overlayPreview(view, preview, isRanked) {
  if (!view.scores) return view;
  const { names } = preview.rows;
  const known = new Map(listNodes(view).map((node) => [node.name, node]));
  const nodes = isRanked ? listLeading(preview, view.nodes.length).map((name) => known.get(name) ?? createPlaceholder(name, names.indexOf(name))) : view.nodes;
  const listed = [...listNodes({ ...view, nodes }).map(({ name }) => name), ...view.scores.rows.names].map((name) => names.indexOf(name)).filter((row) => row >= 0);
  const best = preview.order.slice(0, Math.max(2, preview.leaders.length));
  return { ...view, nodes, scores: applyPreview(view.scores, preview, [...new Set([...best, ...listed])]) };
}

/** @param {string} name @param {number} place @returns {NodeRow} */
function createPlaceholder(name, place) {
  const verdict = { state: 'passed', text: 'passes', filter: '', is_short: false };
  return { name, place, verdict, zone: '', facts: [], flags: [], taints: [], bar: { allocatable: [], usage: '', pods: [] } };
}
