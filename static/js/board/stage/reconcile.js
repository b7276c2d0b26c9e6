// @ts-check
// A UnitedDeployment's reconcile. The server renders it, and this puts each subset beside its nodes.
import { h, setProps } from '../../dom.js';
import { parseHtml } from '../picture/server-html.js';

/** @typedef {{heading: string, about: string, seq: number, at_us: number, path: string, html: string, nodes: string[][]}} Reconcile */
/** @typedef {{name: string, top: number, height: number}} Row in px at the default font size */
/** @typedef {{top: number, height: number}} Span */

const TALL_PX = 66; // a card with room for three lines
const toRem = (/** @type {number} */ px) => `${px / 16}rem`;

/** @param {Reconcile} reconcile @param {Row[] | null} rows null for the low form @param {string} base @returns {Element[]} */
export function buildReconcile({ html, nodes, path }, rows, base) {
  const sprite = document.documentElement.dataset.icons ?? ''; // a saved run has its own
  const root = /** @type {HTMLElement} */ (parseHtml(html).firstElementChild);
  for (const link of root.querySelectorAll('a')) setProps(link, { href: `${base}${path}` });
  for (const use of root.querySelectorAll('use')) use.href.baseVal = use.href.baseVal.replace(/^[^#]*/, sprite);
  if (!rows?.length) {
    setProps(root, { 'data-form': 'low', role: 'group', 'aria-label': 'Reconcile', tabindex: 0 });
    return [root];
  }
  const cards = /** @type {HTMLElement[]} */ ([...root.querySelectorAll('.reconcile-subset')]);
  const spans = findSpans(nodes, rows);
  root.dataset.form = spans ? 'beside' : 'listed';
  root.style.setProperty('--first-row', toRem(rows[0].top));
  if (spans) placeCards(root, cards, spans, rows);
  else markRows(root, cards, nodes, rows);
  return [root];
}

/**
 * Return where each subset's rows are, with null for one that has none. Return null if subsets interleave or overlap.
 * @param {string[][]} subsets the nodes of each @param {Row[]} rows @returns {(Span | null)[] | null}
 */
export function findSpans(subsets, rows) {
  const places = subsets.map((names) => rows.flatMap((row, at) => (names.includes(row.name) ? [at] : [])));
  const taken = places.flat();
  if (!taken.length || new Set(taken).size < taken.length) return null;
  if (places.some((own) => own.some((place, at) => place !== own[0] + at))) return null;
  return places.map((own) => {
    if (!own.length) return null;
    const [first, last] = [rows[own[0]], rows[own[own.length - 1]]];
    return { top: first.top, height: last.top + last.height - first.top };
  });
}

/**
 * Subsets without nodes follow below the last row.
 * @param {HTMLElement} root @param {HTMLElement[]} cards @param {(Span | null)[]} spans @param {Row[]} rows
 */
function placeCards(root, cards, spans, rows) {
  const last = rows[rows.length - 1];
  root.style.setProperty('--all-rows', toRem(last.top + last.height - rows[0].top));
  spans.forEach((span, at) => {
    if (!span) return;
    const style = `top: ${toRem(span.top)}; --subset-h: ${toRem(span.height)}`;
    setProps(cards[at], { style, 'data-placed': span.height < TALL_PX ? 'low' : 'tall' });
  });
}

/**
 * Give each row the colours of the subsets that select its node.
 * @param {HTMLElement} root @param {HTMLElement[]} cards @param {string[][]} nodes @param {Row[]} rows
 */
function markRows(root, cards, nodes, rows) {
  for (const { name, top, height } of rows) {
    const own = cards.filter((_, at) => nodes[at].includes(name)).map((card) => card.dataset);
    if (!own.length) continue;
    const title = `${name}: ${own.map(({ subset }) => subset).join(', ')}`;
    const style = `top: ${toRem(top)}; height: ${toRem(height)}`;
    const marks = own.map(({ colour }) => h('i', { class: `s${colour}` }));
    root.append(h('div', { class: 'reconcile-marks', role: 'img', 'aria-label': title, title, style }, marks));
  }
}
