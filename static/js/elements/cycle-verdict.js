// The cycle page's answer: one sentence, one line of facts.
import { h, icon, sentence } from '../dom.js';
import { clock, count, milliseconds, plural } from '../format.js';
import { findEviction } from '../landing.js';
import { timed } from '../timed.js';

const OUTCOMES = {
  open: ['acc', 'run', 'open'],
  bound: ['ok', 'tick', 'scheduled'],
  unschedulable: ['no', 'cross', 'unschedulable'],
  error: ['no', 'warn', 'error'],
};

const SPENT = 'Total cycle duration, measured in Podium, not kube-scheduler';

class CycleVerdict extends HTMLElement {
  start(store, { base }) {
    Object.assign(this, { store, base });
  }

  update({ cycle, cluster }) {
    if (cycle === this.drawn) return;
    this.drawn = cycle;
    const [looks, sign, word] = findEviction(cycle) ? ['acc', 'bolt', 'preempts'] : OUTCOMES[cycle.outcome];
    const spent = timed(cycle).span;
    const unknown = cycle.lost || (cycle.outcome === 'error' && !cycle.evaluated);
    const facts = [
      h('span', { class: looks }, icon(sign), ` ${word}`),
      h('span', {}, `attempt ${cycle.attempt}`),
      unknown ? '' : h('span', {}, `${count(cycle.feasible)} of ${plural(cycle.node_count, 'node')} feasible`),
      !unknown && cycle.evaluated < cycle.node_count
        ? h('span', { title: 'Filtering stops when enough feasible nodes are found' }, `${count(cycle.evaluated)} evaluated, ${count(cycle.node_count - cycle.evaluated)} not`)
        : '',
      spent ? h('span', { class: 'mono', title: SPENT }, milliseconds(spent)) : '',
      h('span', {}, 'at ', h('span', { class: 'mono' }, clock(cycle.popped_us, cluster.start_us))),
      h('a', { href: `${this.base}?at=${cycle.popped_seq}`, title: 'View the cluster at the start of this cycle' }, 'event ', h('span', { class: 'mono' }, count(cycle.popped_seq))),
      cycle.tie ? h('span', { class: 'hide-s' }, 'seed ', h('span', { class: 'mono' }, cycle.tie.seed)) : '',
    ];
    this.replaceChildren(h('h1', {}, sentence(cycle.sentence)), h('div', { class: 'verdict-facts' }, facts));
  }
}

customElements.define('cycle-verdict', CycleVerdict);
