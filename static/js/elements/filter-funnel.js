// Nodes left after each filter, in plugin order; filters that were skipped or rejected nothing are only named.
import { h, s } from '../dom.js';
import { morph } from '../morph.js';
import { count, plural } from '../format.js';
import { gone } from './cycle-lost.js';

class FilterFunnel extends HTMLElement {
  start(store, { base }) {
    this.base = base;
    this.classList.add('filter-funnel-host');
  }

  // On the board it stands in for the matrix after Filter, and where no node passed.
  update(state) {
    const cycle = state.cycle;
    if (cycle === this.drawn) return;
    this.drawn = cycle;
    if (!cycle || this.hidden) return;
    if (cycle.lost) {
      this.replaceChildren(gone(cycle.lost));
      return;
    }
    if (cycle.outcome === 'error' && !cycle.evaluated) {
      this.replaceChildren(h('p', { class: 'soft' }, 'The attempt failed with an error before filtering.'));
      return;
    }
    const run = cycle.funnel.filter((step) => step.lost);
    const passed = cycle.funnel.filter((step) => !step.skipped && !step.lost).map((step) => step.plugin);
    const skipped = cycle.funnel.filter((step) => step.skipped).map((step) => step.plugin);
    const whole = Math.max(1, cycle.evaluated);
    const head =
      cycle.evaluated < cycle.node_count
        ? `${count(cycle.evaluated)} of ${plural(cycle.node_count, 'node was', 'nodes were')} evaluated.`
        : '';
    morph(
      this,
      head ? h('p', { class: 'soft' }, head) : '',
      h(
        'div',
        { class: 'filter-funnel' },
        run.map((step) => line(step, whole, cycle.number ? refusedBy(this.base, cycle, step.plugin) : `?${new URLSearchParams({ tab: 'nodes', q: step.plugin })}#h-nodes`)),
        end(cycle.feasible, whole, cycle.number && `${this.base}cycles/${cycle.number}/#scores`),
      ),
      passed.length ? h('p', { class: 'dim funnel-skipped' }, `Passed every node that reached them: ${passed.join(', ')}.`) : '',
      skipped.length ? h('p', { class: 'dim funnel-skipped' }, `Filters skipped for this pod: ${skipped.join(', ')}.`) : '',
    );
  }
}

// The page of the cycle, its refused nodes narrowed to a filter or a reason.
export const refusedBy = (base, cycle, word) =>
  `${base}cycles/${cycle.number}/?${new URLSearchParams({ refused: word })}#refused-nodes`;

function line(step, whole, href) {
  return h(
    'div',
    {
      class: 'funnel-step',
      title: `${step.plugin}: ${step.lost} rejected, ${step.left} left`,
    },
    h('span', { class: 'clip' }, step.plugin),
    bar(
      whole,
      s('rect', { class: 'left', width: step.left, height: 10 }),
      s('rect', { class: 'lost', x: step.left, width: step.lost, height: 10 }),
    ),
    h('span', { class: 'no' }, h('a', { href, title: `Nodes rejected by ${step.plugin}`, 'aria-label': `${count(step.lost)} rejected by ${step.plugin}` }, `−${count(step.lost)}`)),
    h('span', {}, count(step.left)),
  );
}

const end = (feasible, whole, href) =>
  h(
    'div',
    { class: 'funnel-step', 'data-state': 'end' },
    h('span', {}, 'feasible'),
    bar(whole, s('rect', { class: 'left', width: feasible, height: 10 })),
    h('span'),
    h('span', {}, feasible && href ? h('a', { href, 'aria-label': `${count(feasible)} feasible: show scores` }, count(feasible)) : count(feasible)),
  );

const bar = (whole, ...parts) =>
  s('svg', { viewBox: `0 0 ${whole} 10`, preserveAspectRatio: 'none', 'aria-hidden': 'true' }, parts);

customElements.define('filter-funnel', FilterFunnel);
