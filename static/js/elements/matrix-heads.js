// The heads of the score matrix: algorithm, weight, and how far its reduce is.
import { h, icon } from '../dom.js';
import { failureOf } from '../failures.js';
import { listStacked } from '../score-scale.js';
import { column, isEqualColumn } from '../scores.js';

const WHOLE_LIST = 'whole list'; // scores all nodes at once
const MORE = { skip: ': not run for this pod', flat: ': same score on every node, so its weight cannot change the order' };

// In the layer of totals, the heads are also the key to the bars' colours.
export function heads(cycle, ui, store, fields) {
  return h('div', { class: 'matrix-cols' }, cycle.algorithms.map((algorithm, at) => head(cycle, algorithm, at, ui, store, fields)));
}

function head(cycle, algorithm, at, ui, store, fields) {
  const [sign, word, state] = stateOf(cycle, algorithm, at, ui.layer === 'raw' ? 'raw' : 'normalized');
  const skip = state === 'skip';
  const sort = () => store.dispatch({ type: 'ui', ui: { sort: ui.sort === algorithm.name ? 'total' : algorithm.name } });
  const swatch = ui.layer === 'total' && !skip && h('i', { class: `swatch pt${(listStacked(cycle).indexOf(at) % 7) + 1}` });
  return h(
    'div',
    { class: 'matrix-head', 'data-state': state, title: `${algorithm.name}${algorithm.whole_list ? `, ${WHOLE_LIST}` : ''}${MORE[state] ?? ''}` },
    h(
      'button',
      { type: 'button', 'aria-pressed': String(ui.sort === algorithm.name), 'aria-description': 'Sort by this plugin', disabled: skip, onclick: sort },
      h('span', { class: 'matrix-head-name' }, algorithm.short),
      h('span', { class: 'state' }, swatch || [sign && icon(sign), word]),
    ),
    fields.build(algorithm),
  );
}

function stateOf(cycle, algorithm, at, layer) {
  const shown = column(cycle, at, layer);
  if (shown.kind === 'skip') return ['', algorithm.state === 'not_scored' ? 'not run' : 'skip', 'skip'];
  if (cycle.rows.names.some((_, row) => failureOf(cycle, at, layer, row))) return ['cross', 'failed', 'fail'];
  if (layer === 'raw' && algorithm.lower_is_better && algorithm.state !== 'mapping') return ['down', 'fewer', ''];
  if (algorithm.state === 'mapping') return ['run', 'map', 'run'];
  if (algorithm.state === 'reducing') return ['run', algorithm.worker || 'reduce', 'run'];
  if (algorithm.state === 'raw') return ['wait', 'next', 'wait'];
  if (algorithm.state === 'waiting') return ['wait', '', 'wait'];
  if (isEqualColumn(cycle, at, shown)) return ['', 'equal', 'flat'];
  return ['', cycle.rows.names.length > 1 ? 'differs' : '', 'differs'];
}

export function totalHead({ settled, of, final, failed }, isPreview) {
  const build = (...parts) => h('div', { class: 'head-total' }, parts);
  if (isPreview) return build(h('strong', {}, 'preview'), 'total');
  if (failed) return build('total', h('b', { class: 'no' }, 'none'));
  if (!of) return build('total', h('b', {}, 'not scored'));
  return final ? build('total') : build('subtotal', h('b', {}, `${settled} of ${of}`));
}
