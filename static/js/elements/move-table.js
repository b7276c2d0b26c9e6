// @ts-check
// The number of moves between the queues, with a row for each event and hint. Each count links to its moves.
import { h, redraw } from '../dom.js';
import { count } from '../format.js';
import { placeHref, WORDS } from './queue-words.js';

/** @typedef {{cause: string, means: string, hint: string, count: number}} Cause */
/** @typedef {{places: {name: string, count: number}[], edges: {source: string, target: string, causes: Cause[]}[]}} Flow */

/** @type {Record<string, string>} */
const PLACES = WORDS;

class MoveTable extends HTMLElement {
  base = '';
  /** @type {Flow | undefined} */ flow;

  /** @param {unknown} _store @param {{base: string}} room */
  start(_store, { base }) {
    this.base = base;
  }

  /** @param {{flow: Flow, ui: {view: string}}} state */
  update({ flow, ui }) {
    if (ui.view === 'diagram' || flow === this.flow) return;
    this.flow = flow;
    const places = flow.places.map(({ name, count: pods }) =>
      h('div', {}, h('dt', {}, h('a', { href: placeHref(this.base, name) }, PLACES[name])), h('dd', {}, count(pods)))
    );
    const heads = ['from', 'to', 'trigger', 'deciding hint', 'moves'].map((text) =>
      h('th', { scope: 'col', class: text === 'moves' ? 'n' : null }, text)
    );
    const rows = flow.edges.flatMap(({ source, target, causes }) =>
      causes.map((cause) => this.createRow(source, target, cause))
    );
    const table = h(
      'table',
      { class: 'data-table stacked-table flow-table' },
      h('caption', { class: 'vh' }, 'Moves between the queues, by trigger and hint'),
      h('thead', {}, h('tr', {}, heads)),
      h(
        'tbody',
        {},
        rows.length ? rows : h('tr', {}, h('td', { colspan: heads.length, class: 'dim' }, 'No queue moves yet.')),
      ),
    );
    const scroller = h(
      'div',
      { class: 'data-table-wrap', tabindex: 0, role: 'region', 'aria-label': 'Table of moves' },
      table,
    );
    redraw(this, h('dl', { class: 'flow-places', 'aria-label': 'Current pods' }, places), scroller);
  }

  /** @param {string} source @param {string} target @param {Cause} cause */
  createRow(source, target, { cause, means, hint, count: moves }) {
    const query = new URLSearchParams({ from: source, to: target, event: cause, ...(hint ? { plugin: hint } : {}) });
    return h(
      'tr',
      {},
      h('td', { class: 'nowrap' }, PLACES[source]),
      h('td', { class: 'nowrap' }, PLACES[target]),
      h('td', {}, h('span', { class: 'mono' }, cause), ' ', h('span', { class: 'dim' }, means)),
      h('td', {}, hint || h('span', { class: 'dim' }, '<none>')),
      h('td', { class: 'n' }, h('a', { href: `${this.base}moves/?${query}` }, count(moves))),
    );
  }
}

customElements.define('move-table', MoveTable);
