// @ts-check
// Puts a frame together from its changes and its base. dashboard/board/frames/changes.py describes the patches. Pure.

/** Without a `base`, the parts are a whole frame. @param {any} base @param {{base?: string, parts: any}} changes */
export const applyChanges = (base, changes) => (changes.base ? applyPatch(base, changes) : changes.parts);

/** What has not changed stays the same object. @param {any} old @param {any} patch @returns {any} */
function applyPatch(old, patch) {
  if (typeof old === 'string') return applyPatch(old.split('<'), patch).join('<');
  if (Array.isArray(old)) return patch.flatMap((/** @type {any} */ piece) => readPiece(old, piece));
  const patched = Object.entries(patch.patches ?? {}).map(([key, inner]) => [key, applyPatch(old[key], inner)]);
  const all = { ...old, ...patch.parts, ...Object.fromEntries(patched) };
  return patch.keys ? Object.fromEntries(patch.keys.map((/** @type {string} */ key) => [key, all[key]])) : all;
}

/** @param {unknown[]} old @param {any} piece */
function readPiece(old, piece) {
  if (Array.isArray(piece)) return old.slice(...piece);
  return ['new' in piece ? piece.new : applyPatch(old[piece.old], piece.patch)];
}
