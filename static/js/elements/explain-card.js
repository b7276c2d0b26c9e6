// A score, opened: raw, normalized, times its weight, each with the sum that led there; then what let the node pass.
import { h, icon, redraw, sentence } from '../dom.js';
import { totalCard } from './total-card.js';
import { filterSteps } from './filter-steps.js';
import { ledger } from './step-ledger.js';

const HINT = 'Select a score or total to see its calculation.';
const UNEXAMINED = 'The cycle did not examine this node. The filters would have said:';

const figure = (number) => String(number).replace('-', '−');

class ExplainCard extends HTMLElement {
  update({ explained }) {
    const key = explained ?? null;
    if (key === this.drawn) return;
    this.drawn = key;
    this.classList.add('explain-card');
    if (!key) return this.replaceChildren(h('h3', {}, 'Explain'), h('p', { class: 'soft' }, HINT));
    if (key.total) return redraw(this, ...totalCard(key.total, (name) => this.open(key.node, name)));
    const up = h('button', { class: 'button button-quiet push', type: 'button', onclick: () => this.open(key.node) }, icon('up', 'icon-s'), 'Total');
    const head = h(
      'div',
      { class: 'explain-card-head' },
      h('h3', {}, key.algorithm ?? 'Filter'),
      h('span', { class: 'mono dim' }, key.node),
      key.hasTotal && up,
    );
    if (key.verdict) return this.replaceChildren(head, key.verdict === 'not_reached' ? h('p', { class: 'soft' }, UNEXAMINED) : '', filterSteps(key.filters));
    if (key.error) return this.replaceChildren(head, h('p', { class: 'no', role: 'alert' }, key.error));
    if (!key.steps) return this.replaceChildren(head, ...[80, 60].map((width) => h('div', { class: `skeleton skeleton-${width}` })));
    return this.replaceChildren(head, layers(key), key.about ? h('p', { class: 'soft' }, sentence(key.about)) : '', ...parts(key));
  }
}

// raw → normalised → × weight: what goes in on the left, what counts on the right.
const layers = ({ raw, normalized, weighted, weight }) =>
  h(
    'div',
    { class: 'layers' },
    layer('raw', raw),
    h('i', { 'aria-hidden': 'true' }, '→'),
    layer('reduced', normalized),
    h('i', { 'aria-hidden': 'true' }, '→'),
    layer(`× ${weight}`, weighted),
  );

const layer = (text, value) =>
  h('div', {}, h('small', {}, text), h('b', {}, value === null ? '–' : figure(value)));

function parts(key) {
  const { raw_min: low, raw_max: high } = key;
  const range = low === high ? 'the same on every node' : `${figure(low)} to ${figure(high)} across nodes`;
  const found = [part(key.is_function ? 'Function' : 'Map', range, key.raw, key.steps)];
  if (key.normalized !== null && !key.is_function) found.push(part('Reduce', reduced(key), key.normalized, key.reduce));
  if (key.weighted !== null) found.push(part('Weight', 'that the cycle ran with', key.weighted, key.weigh));
  found.push(h('section', { class: 'explain-part' }, h('header', {}, h('h4', {}, 'Filter')), filterSteps(key.filters)));
  return found;
}

// An algorithm without reduce has one line, which says so.
const reduced = (cell) => (cell.reduce.length > 1 ? `to 0–${cell.max_score}` : '');

const part = (name, how, result, steps) =>
  h(
    'section',
    { class: 'explain-part' },
    h('header', {}, h('h4', {}, name), h('span', { class: 'dim' }, how), h('b', {}, figure(result))),
    steps.length ? ledger(`${name}, step by step`, steps) : '',
  );

customElements.define('explain-card', ExplainCard);
