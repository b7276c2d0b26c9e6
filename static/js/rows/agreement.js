// @ts-check
// What all cells of a column say, so that its heading can say it once. Pure.

/** @typedef {import('./types.js').RowsView} RowsView */

/** Return '' unless every node of the cluster has a row with this text. @param {RowsView} view @param {(node: import('./types.js').NodeRow) => string | undefined} read */
function findShared({ nodes, is_grouped: isGrouped }, read) {
  const texts = new Set(nodes.map(read));
  return !isGrouped && nodes.length > 1 && texts.size === 1 ? (read(nodes[0]) ?? '') : '';
}

/** @param {RowsView} view */
export const findSharedRejection = (view) =>
  findShared(view, ({ verdict }) => (verdict?.state === 'rejected' ? verdict.text : ''));

/** @param {RowsView} view */
export const findSharedPreemption = (view) =>
  findShared(view, ({ preemption }) => (preemption?.victims.length ? '' : preemption?.text));
