// @ts-check
// The drawer in which a cell of the map and reduce view opens its arithmetic.
import { h, icon } from '../dom.js';
import { totalOf } from '../total.js';
import './explain-card.js';

/** @typedef {{view: import('../map-reduce-view.js').View, url: string, isReduced: boolean}} Source */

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

  /** Show a plugin's score for a node, or without a plugin the node's total. @param {Source} source @param {string} node @param {string} [algorithm] */
  async open(source, node, algorithm) {
    const asked = (this.asked = { node, algorithm });
    this.card.open = (/** @type {string} */ name, /** @type {string | undefined} */ plugin) => {
      this.open(source, name, plugin);
      this.dialog.querySelector('button')?.focus(); // the button that was pressed is gone
    };
    this.card.update({ explained: algorithm ? asked : { ...asked, total: totalOf(source.view, node) } });
    for (const other of document.querySelectorAll('dialog')) if (other.matches('.drawer')) other.close();
    this.dialog.show();
    if (!algorithm) return;
    const response = await fetch(`${source.url}&${new URLSearchParams({ node, algorithm })}`).catch(() => null);
    const body = (await response?.json().catch(() => null)) ?? { error: 'The server did not respond.' };
    if (this.asked === asked) this.card.update({ explained: { ...asked, ...body, ...(source.isReduced ? {} : { normalized: null, weighted: null }) } });
  }
}
