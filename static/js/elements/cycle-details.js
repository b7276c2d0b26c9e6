// @ts-check
// The dialog with a cycle's table of scores, rejected nodes, timings and downloads.
import { savePicture } from '../charts/picture.js';
import './refused-nodes.js';
import './scheduler-message.js';
import './score-table.js';
import './task-gantt.js';
import './topology-tables.js';

const SECTIONS = 'score-table, refused-nodes, task-gantt, scheduler-message, topology-tables';

class CycleDetails extends HTMLElement {
  /** @type {any} */ state;
  base = '';
  dialog = /** @type {HTMLDialogElement} */ (this.querySelector('dialog'));

  /** @param {import('../store.js').Store} store @param {{base: string}} page */
  start(store, { base }) {
    Object.assign(this, { state: store.state, base });
    this.addEventListener('click', ({ target }) => {
      const { opens, picture } = /** @type {HTMLElement} */ (target).dataset;
      if (opens) this.open(opens);
      if (picture) savePicture(this.state.cluster.name, this.state.cycle, picture);
    });
    addEventListener('hashchange', () => this.open(location.hash.slice(1)));
    this.open(location.hash.slice(1));
  }

  /** @param {string} id of the part to scroll to */
  open(id) {
    const part = id ? document.getElementById(id) : null;
    if (!part || !this.dialog.contains(part) || !this.state.cycle) return;
    this.dialog.showModal();
    this.update(this.state);
    part.scrollIntoView();
  }

  /** @param {any} state */
  update(state) {
    const { cycle } = (this.state = state);
    if (!cycle) this.dialog.close();
    if (!this.dialog.open) return;
    this.querySelector('h2')?.replaceChildren(`Cycle ${cycle.run_number}: ${cycle.pod}`);
    for (const link of this.querySelectorAll('a')) {
      if (link.dataset.format) link.href = `${this.base}cycles/${cycle.number}.${link.dataset.format}`;
    }
    for (const button of this.querySelectorAll('[data-picture]')) button.toggleAttribute('hidden', !cycle.rows.totals);
    for (const section of this.querySelectorAll(SECTIONS)) /** @type {any} */ (section).update(state);
  }
}

customElements.define('cycle-details', CycleDetails);
