// @ts-check
// Before the first cycle: what a cycle does.
import { h } from '../dom.js';
import { MAIN_PHASES, PHASE_SENTENCES } from '../phase-sentences.js';

class FirstCycle extends HTMLElement {
  start() {
    const phases = MAIN_PHASES.map((name) => h('li', {}, h('b', {}, name), ' ', h('span', {}, PHASE_SENTENCES[name])));
    this.replaceChildren(
      h('h3', {}, 'No cycle yet'),
      h('p', {}, h('b', {}, 'Step'), ' does the next thing, and ', h('b', {}, 'Back'), ' returns. A cycle schedules one pod:'),
      h('ol', {}, phases),
    );
  }

  /** @param {{cycle: unknown}} state */
  update({ cycle }) {
    this.hidden = Boolean(cycle);
  }
}

customElements.define('first-cycle', FirstCycle);
