// @ts-check
// Lays HTML from the server over a part of the page.
import { morphInert } from '../morph.js';
import { placeTabStops } from '../roving.js';

/** @type {WeakMap<Element, string>} */
const shown = new WeakMap();

/**
 * The focus stays on its item, and an open fold stays open. The board hears `redrawn`.
 * @param {HTMLElement} part @param {string} html in which the server has escaped all names
 */
export function showHtml(part, html = '') {
  if ((shown.get(part) ?? '') === html) return;
  shown.set(part, html);
  const focused = part.querySelector('[data-select]:focus')?.getAttribute('data-select');
  const template = document.createElement('template');
  template.innerHTML = html;
  const folds = part.querySelectorAll('details');
  template.content.querySelectorAll('details').forEach((fold, at) => (fold.open = Boolean(folds[at]?.open)));
  morphInert(part, ...template.content.children);
  placeTabStops(part, focused);
  part.dispatchEvent(new Event('redrawn', { bubbles: true }));
}
