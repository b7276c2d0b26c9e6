// Under the matrix: how many nodes the filters refused and why, and what the looks of cells mean.
import { h, icon } from '../dom.js';
import { morph } from '../morph.js';
import { count, plural } from '../format.js';
import { findBarStart, findDominantWeight, findUsualWeight, getMaxScore } from '../score-scale.js';
import { best, column, flat } from '../scores.js';
import { getDisplayedCycle, getPreview } from '../weights.js';
import { refusedBy } from './filter-funnel.js';

const SHOWN = 5;

class RefusalFoot extends HTMLElement {
  start(store, { base }) {
    this.base = base;
  }

  update(state) {
    const cycle = state.cycle;
    const key = cycle ? [cycle, getPreview(state), state.ui.layer, state.ui.view, state.ui.scores] : [];
    if (this.drawn && this.drawn.length === key.length && this.drawn.every((value, at) => value === key[at])) return;
    this.drawn = key;
    morph(
      this,
      cycle
        ? h(
            'div',
            { class: 'cyc-foot' },
            refused(cycle, this.base),
            unevaluated(cycle),
            state.ui.scores === 'map-reduce' || cycle.scoring_skipped || !cycle.rows.names.length
              ? ''
              : h('div', { class: 'legend' }, state.ui.view === 'heatmap' && legend(getDisplayedCycle(state), state.ui.layer), skipped(cycle)),
          )
        : '',
    );
  }
}

function refused(cycle, base) {
  const lost = cycle.funnel.reduce((sum, step) => sum + step.lost, 0);
  if (!cycle.refusals.length)
    return h('div', { class: 'row soft' }, unrefused(cycle));
  return h(
    'div',
    { class: 'row row-wrap' },
    h('span', { class: 'soft' }, `${count(lost)} rejected`),
    cycle.refusals.slice(0, SHOWN).map((one) =>
      h(
        'a',
        {
          class: 'chip chip-refuse',
          href: refusedBy(base, cycle, one.reason),
          title: `${one.plugin}: ${one.nodes.join(', ')}${one.count > one.nodes.length ? ' …' : ''}`,
        },
        icon('cross'),
        h('span', {}, `${count(one.count)} ${one.summary ?? one.reason}`),
      ),
    ),
    cycle.refusals.length > SHOWN
      ? h('span', { class: 'dim' }, `and ${plural(cycle.refusals.length - SHOWN, 'more reason')}`)
      : '',
    h('a', { class: 'push', href: `${base}cycles/${cycle.number}/#h-refused` }, 'Show'),
  );
}

function unevaluated({ evaluated, node_count: nodes, feasible }) {
  if (feasible < 2 || evaluated >= nodes) return '';
  return h('p', {}, h('b', {}, `${count(nodes - evaluated)} of ${plural(nodes, 'node')} not evaluated`), `: Filter stops at ${plural(feasible, 'feasible node')}.`);
}

function skipped({ algorithms }) {
  const columns = algorithms.filter(({ state }) => state === 'skip');
  const title = `Not run for this pod: ${columns.map(({ name }) => name).join(', ')}`;
  return columns.length > 0 && h('span', { title }, `Skipped: ${columns.map(({ short }) => short).join(', ')}`);
}

function unrefused(cycle) {
  if (cycle.lost) return 'Filter results can no longer be recomputed';
  if (cycle.evaluated === 1 && cycle.node_count > 1) return 'No other node was evaluated';
  if (cycle.evaluated) return cycle.evaluated < cycle.node_count ? `None of ${plural(cycle.evaluated, 'evaluated node')} rejected` : 'No nodes rejected';
  return cycle.outcome === 'open' ? 'Filter has not run yet' : 'Filter did not run';
}

function legend(cycle, layer) {
  if (layer === 'total')
    return h('span', {}, 'Each bar shows the weighted scores that make up a total.', findBarStart(cycle) > 0 && ` Bars start at ${count(findBarStart(cycle))}.`);
  const heavy = cycle.algorithms.filter((one) => one.state !== 'skip' && one.weight >= findDominantWeight(cycle));
  const own = heavy.map((one) => `; ${one.short} to ${count(one.weight * getMaxScore(cycle))}`).join('');
  const ends = {
    raw: ['least', 'column maximum'],
    normalized: ['0', String(getMaxScore(cycle))],
    weighted: ['0', plural(findUsualWeight(cycle) * getMaxScore(cycle), 'point') + own],
  }[layer];
  const stops = Array.from({ length: 21 }, (_, at) => h('i', { class: `h${String(at).padStart(2, '0')}` }));
  const sample = (looks, text, ring = null) => h('span', {}, h('i', { class: looks, 'data-ring': ring }), text);
  return [h('span', {}, ends[0], h('span', { class: 'legend-scale', 'aria-hidden': 'true' }, stops), ends[1]), ...extras(cycle, layer, sample)];
}

// Looks that this cycle does not have need no words.
function extras(cycle, layer, sample) {
  const kinds = cycle.algorithms.map((_, at) => column(cycle, at, layer));
  const even = cycle.rows.names.length > 1 && kinds.some((one) => one.kind === 'value' && flat(one.values));
  const fewer = (at) => layer === 'raw' && cycle.algorithms[at].lower_is_better;
  return [
    kinds.some((one, at) => one.kind === 'value' && best(one.values, fewer(at)).length) && sample('cell h20', 'highest', ''),
    cycle.score_failures && sample('cell cell-fail', 'failed'),
    kinds.some((one) => one.kind === 'raw') && sample('cell cell-raw', 'raw, before Reduce'),
    kinds.some((one) => one.kind === 'wait') && sample('cell cell-wait', 'in progress'),
    even && sample('cell cell-quiet h20', 'all equal'),
  ].filter(Boolean);
}

customElements.define('refusal-foot', RefusalFoot);
