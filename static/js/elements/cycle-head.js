// The head of the board's middle column: which cycle, where it stands.
import { h, icon } from '../dom.js';
import { findEviction } from '../landing.js';
import { morph } from '../morph.js';
import { MAP_REDUCE, toggleView } from './board-view.js';

const OUTCOMES = {
  bound: ['chip-ok', 'tick', 'scheduled'],
  unschedulable: ['chip-no', 'cross', 'unschedulable'],
  error: ['chip-no', 'warn', 'error'],
};

class CycleHead extends HTMLElement {
  start(store, { base }) {
    this.store = store;
    this.base = base;
  }

  update({ cycle, progress, cluster, ui }) {
    const now = cycle;
    const ahead = now && progress?.cycle > cycle.number && cluster.wanted !== 'running' ? progress.cycle : 0;
    const key = now ? `${now.number} ${now.outcome} ${now.phase} ${ahead} ${ui.scores}` : '';
    if (key === this.drawn) return;
    this.drawn = key;
    if (!now) return this.replaceChildren(h('h2', {}, 'Cycle'));
    const [looks, sign, word] = findEviction(now) ? ['chip-acc', 'bolt', 'preempts'] : OUTCOMES[now.outcome] ?? ['chip-acc', 'run', now.phase];
    morph(
      this,
      h('h2', { class: 'nowrap' }, `Cycle ${now.number}`),
      h('span', { class: `chip ${looks}` }, icon(sign), h('span', {}, word)),
      ahead ? h('span', { class: 'chip chip-acc hide-s' }, icon('run'), h('span', {}, `cycle ${ahead} in progress`)) : '',
      h('span', { class: 'push' }),
      h(
        'button',
        {
          class: 'button cycle-view',
          type: 'button',
          'aria-pressed': String(ui.scores === MAP_REDUCE),
          title: 'The tasks, their scores and the tie-break',
          onclick: () => toggleView(this.store),
        },
        icon('compare'),
        h('span', {}, 'Map and reduce'),
      ),
      h('a', { class: 'button button-quiet', href: `${this.base}cycles/${now.number}/`, 'aria-label': 'Open' }, icon('link'), h('span', {}, 'Open')),
    );
  }
}

customElements.define('cycle-head', CycleHead);
