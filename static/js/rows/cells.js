// @ts-check
// The cells of the rows' grid. cursor.js moves among those that have a `tabindex`.
import { h } from '../dom.js';

/** @param {Record<string, unknown>} props @param {unknown[]} children */
export const buildCell = (props, ...children) => h('div', { role: 'gridcell', tabindex: -1, ...props }, ...children);

/** @param {Record<string, unknown>} props @param {unknown[]} children */
export const buildHeading = (props, ...children) => h('div', { role: 'columnheader', ...props }, ...children);

/**
 * The properties of a cell that selects its node on the board, and elsewhere opens its details.
 * @param {import('./types.js').Scene} scene @param {string} node
 */
export function offerNode({ isOnBoard }, node) {
  return isOnBoard ? { 'data-select': `node:${node}` } : { 'data-details': true };
}

/** @param {string} text */
export const buildHiddenText = (text) => h('span', { class: 'vh' }, text);

/** @param {number} ordinal @param {boolean} isDeciding */
export const buildOrdinal = (ordinal, isDeciding) =>
  h('span', { class: 'rows-ordinal', 'data-state': isDeciding && 'win' }, ordinal);
