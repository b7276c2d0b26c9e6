// What a total is made of: a line an algorithm, each opening its own arithmetic.
import { h, worded } from '../dom.js';
import { plural } from '../format.js';

// `opened`: what static/js/total.js says; `open(name)`: explain that algorithm's score on the node.
export function totalCard(opened, open) {
  const { node, total, parts } = opened;
  return [
    h('div', { class: 'explain-card-head' }, h('h3', {}, opened.isPreview ? 'Total with these weights' : 'Total'), h('span', { class: 'mono dim' }, node)),
    h('p', { class: 'total-figure mono' }, String(total)),
    h('p', { class: 'soft' }, place(opened)),
    h(
      'div',
      { class: 'formula total-parts', role: 'group', 'aria-label': 'Weighted scores' },
      parts.map((one) => line(one, open)),
      h('div', { class: 'formula-step sum' }, h('span', {}, 'sum'), h('span', {}, plural(parts.length, 'part')), h('span', {}, total)),
    ),
  ];
}

const line = ({ name, weight, normalized, weighted }, open) =>
  h(
    'div',
    { class: 'formula-step' },
    h('span', {}, worded(name)),
    h('span', {}, `${normalized} × ${weight}`),
    h('span', {}, h('button', { class: 'cell-open', type: 'button', title: `Explain ${name}`, onclick: () => open(name) }, String(weighted))),
  );

function place({ rank, behind, tied }) {
  const where = behind ? `${behind} below the highest score` : tied ? 'tied for the highest score (random tie-break)' : 'highest score';
  return `Rank ${rank}, ${where}. Select a score to see its calculation.`;
}
