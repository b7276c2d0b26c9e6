// @ts-check
// The drawer in which a cell of the rows opens its arithmetic.
import { h, icon } from '../dom.js';
import { totalOf } from '../total.js';
import '../elements/explain-card.js';
import { getReduceKey } from './parts.js';

export class ScoreDrawer {
  /** @type {any} */ card = h('explain-card');
  /** @type {object | null} the latest request; earlier ones are dropped */ asked = null;
  dialog = /** @type {HTMLDialogElement} */ (
    h(
      'dialog',
      { class: 'drawer', 'aria-label': 'Calculation' },
      h('button', { class: 'button button-quiet button-icon', type: 'button', 'data-dialog-close': true, 'aria-label': 'Close' }, icon('cross')),
      this.card,
    )
  );

  /** @param {HTMLElement} parent */
  constructor(parent) {
    parent.append(this.dialog);
    this.dialog.addEventListener('keydown', (event) => {
      if (event.key !== 'Escape') return;
      event.stopPropagation(); // a lesson's presentation would end
      this.dialog.close();
    });
  }

  /**
   * Show a plugin's score for a node, or without a plugin the node's total.
   * @param {string} url @param {import('./types.js').Scene} scene @param {string} node @param {string} [algorithm]
   */
  showScore(url, scene, node, algorithm) {
    const { view: { scores }, parts } = scene;
    if (!scores) return;
    this.card.open = (/** @type {string} */ name, /** @type {string | undefined} */ plugin) => {
      this.showScore(url, scene, name, plugin);
      this.dialog.querySelector('button')?.focus(); // the button that was pressed is gone
    };
    if (!algorithm) return this.show({ node, total: totalOf(scores, node) });
    const isReduced = scores.algorithms.every((column) => !column.normalizes || parts.has(getReduceKey(column)));
    const error = scores.algorithms.find(({ name }) => name === algorithm)?.error;
    if (error) return this.show({ node, algorithm, error });
    this.load(url, { node, algorithm }, { hasTotal: Boolean(scores.rows.totals), ...(isReduced ? {} : { normalized: null, weighted: null }) });
  }

  /** @param {string} url @param {string} node */
  showFilters(url, node) {
    this.load(url, { node }, {});
  }

  /** @param {object} explained */
  show(explained) {
    this.asked = explained;
    for (const other of document.querySelectorAll('dialog')) if (other.matches('.drawer')) other.close();
    this.card.update({ explained });
    this.dialog.show();
  }

  /** @param {string} url @param {Record<string, string>} asked @param {object} overrides */
  async load(url, asked, overrides) {
    this.show(asked);
    const response = await fetch(`${url}&${new URLSearchParams(asked)}`).catch(() => null);
    const body = (await response?.json().catch(() => null)) ?? { error: 'The server did not respond.' };
    if (this.asked === asked) this.card.update({ explained: { ...asked, ...body, ...overrides } });
  }
}
