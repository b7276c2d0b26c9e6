// @ts-check
// The manual of a release names this path.
export * from '../board/stage/views.js';
