// The line above the score matrix: layer, a node to find, heatmap or table.
import { h, icon, setProps } from '../dom.js';

const LAYERS = [
  ['raw', 'Raw'],
  ['normalized', 'Normalized'],
  ['weighted', 'Weighted'],
  ['total', 'Total'],
];
const SEARCHED_FROM = 13; // nodes: fewer are found at a glance

// `ui(change)` tells the store. Gives {root, show(cycle, ui)}.
export function matrixTools(ui) {
  const layers = LAYERS.map(([layer, text]) =>
    h('button', { type: 'button', 'data-layer': layer, onclick: () => ui({ layer }) }, text),
  );
  const views = [
    ['heatmap', 'heat', 'Heatmap'],
    ['table', 'table', 'Table'],
  ].map(([view, sign, text]) =>
    h(
      'button',
      { type: 'button', 'data-view': view, 'aria-label': text, title: text, onclick: () => ui({ view }) },
      icon(sign),
    ),
  );
  const find = h('input', {
    class: 'input',
    placeholder: 'Find a node',
    'aria-label': 'Find a node',
    type: 'search',
    oninput: () => ui({ find: find.value.trim() }),
  });
  const segmented = (text, parts) => h('div', { class: 'segmented', role: 'group', 'aria-label': text }, parts);
  const layer = segmented('Layer', layers);
  const search = h('div', { class: 'filter matrix-find' }, icon('search'), find);
  const root = h('div', { class: 'score-matrix-tools' }, layer, h('span', { class: 'push' }), search, segmented('Heatmap or table', views));
  const show = (cycle, chosen) => {
    setProps(layer, { hidden: Boolean(cycle.scoring_skipped) || (cycle.outcome === 'open' && cycle.phase === 'Map') });
    setProps(search, { hidden: cycle.feasible < SEARCHED_FROM && !chosen.find });
    for (const button of layers) setProps(button, { 'aria-pressed': String(button.dataset.layer === chosen.layer) });
    for (const button of views) setProps(button, { 'aria-pressed': String(button.dataset.view === chosen.view) });
  };
  return { root, show };
}
