// @ts-check
// Puts a pushed frame together from its changes and the frame before. See dashboard/board/frames/changes.py. Pure.

/** What has not changed stays the same object. @param {any} before @param {{parts: any}} changes */
export function applyChanges(before, { parts }) {
  const frame = { ...before, ...parts };
  for (const name of ['picture', 'stage']) {
    if (!parts[name]?.nodes) continue;
    const findNode = (/** @type {any} */ node) => (typeof node === 'number' ? before[name].nodes[node] : node);
    frame[name] = { ...parts[name], nodes: parts[name].nodes.map(findNode) };
  }
  return frame;
}
