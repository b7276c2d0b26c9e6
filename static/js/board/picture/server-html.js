// @ts-check
// Lays HTML from the server over a part of the page.
import { morphInert } from '../../morph.js';
import { placeTabStops } from '../../roving.js';

/** @type {WeakMap<Element, string>} */
const shown = new WeakMap();

/** @param {string} html in which the server has escaped all names */
export function parseHtml(html) {
  const template = document.createElement('template');
  template.innerHTML = html;
  return template.content;
}

/** The focus stays on its item, and the board hears `redrawn`. @param {HTMLElement} part @param {() => void} change */
export function redraw(part, change) {
  const focused = part.querySelector('[data-select]:focus')?.getAttribute('data-select');
  change();
  placeTabStops(part, focused);
  part.dispatchEvent(new Event('redrawn', { bubbles: true }));
}

/** An open fold stays open. @param {HTMLElement} part */
export function showHtml(part, html = '') {
  if ((shown.get(part) ?? '') === html) return;
  shown.set(part, html);
  const content = parseHtml(html);
  const folds = part.querySelectorAll('details');
  content.querySelectorAll('details').forEach((fold, at) => (fold.open = Boolean(folds[at]?.open)));
  redraw(part, () => morphInert(part, ...content.children));
}
