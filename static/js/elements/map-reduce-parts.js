// @ts-check
// The parts around the heatmaps of the map and reduce view: brackets, names, totals, the worked example and a table.
import { h } from '../dom.js';
import { count, plural } from '../format.js';
import { LAYERS, describeRange, describeSelection, hasLayer, sumConstant } from '../map-reduce-view.js';
import { shortZone } from './matrix-rows.js';

/** @typedef {import('../map-reduce-view.js').View} View */
/** @typedef {import('../map-reduce-view.js').Step} Step */

const STEP_LINES = 3;

/** One bracket for each Map task, beside the nodes that it scored. @param {View} view */
export function buildRanges({ ranges, rows, winner }) {
  let end = 0;
  return ranges.map((range, index) => {
    const [title, nodes] = describeRange(range, index);
    const start = end;
    end += range.shown;
    const names = rows.names.slice(start, end).map((name, offset) =>
      h(
        'div',
        { class: 'map-reduce-node', 'data-state': name === winner && 'win' },
        h('span', { class: 'clip', title: name }, name),
        h('span', { class: 'dim', title: rows.zones[start + offset] }, shortZone(rows.zones[start + offset])),
      ),
    );
    const task = h('div', { class: 'map-reduce-task', 'data-planned': !range.worker }, h('b', {}, title), ' ', range.shown > 1 && h('span', {}, nodes));
    return h('div', { class: 'map-reduce-range' }, task, h('div', {}, names));
  });
}

/** @param {View} view @param {((node: string) => void) | null} explain */
export function buildTotals({ rows: { names, totals }, winner, tie }, explain) {
  if (!totals) return [];
  const best = Math.max(...totals);
  return totals.map((total, row) => {
    const state = names[row] === winner ? 'win' : tie && total === best ? 'tie' : null;
    const bar = h('i', { class: 'matrix-bar' });
    bar.style.width = `${(100 * total) / (best || 1)}%`;
    const button = { class: 'cell-open', type: 'button', 'aria-label': `${names[row]}, total: ${total}`, onclick: () => explain?.(names[row]) };
    return h(
      'div',
      { class: 'map-reduce-total', 'data-state': state },
      explain ? h('button', button, total) : h('span', {}, total),
      h('span', { 'data-state': state }, bar),
      h('b', {}, state && { win: 'chosen', tie: 'tied' }[state]),
    );
  });
}

/** The last steps of a calculation, one a line. @param {Step[]} steps */
function listSteps(steps) {
  return steps.slice(-STEP_LINES).map(({ name, text, answer }, index, shown) =>
    h('p', { class: 'mono' }, (index < shown.length - 1 || text === answer) && h('span', { class: 'dim' }, `${name}: `), text !== answer && `${text} = `, h('b', {}, answer)),
  );
}

/** One node's score from one plugin, followed through the layers. @param {View} view @param {number} at */
export function buildExample(view, at) {
  const [example, column] = [view.examples[at], view.algorithms[at]];
  if (!example || !hasLayer(view, 'raw')) return [];
  const { names, normalized, weighted, totals } = view.rows;
  const row = names.indexOf(example.node);
  /** @param {string} part @param {unknown[]} children */
  const card = (part, ...children) => h('div', { class: 'map-reduce-card', 'data-part': part }, ...children);
  const note = (/** @type {string} */ text) => h('p', { class: 'soft' }, text);
  const terms = [...weighted.map((scores) => scores?.[row]), ...(sumConstant(view) ? [sumConstant(view)] : [])];
  const worker = column.worker && column.worker !== 'core' ? ` It ran on ${column.worker}.` : '';
  const reduce = column.state === 'set' ? [...listSteps(example.reduce), note(`It needs every node, so it waits for Map.${worker}`)] : [note('These scores are 0–100 already, so the plugin has no Reduce.')];
  const [heading, selection] = describeSelection(view);
  return [
    h('div', { class: 'map-reduce-lead' }, h('b', {}, 'Worked example'), h('span', { class: 'mono clip' }, example.node), h('span', { class: 'acc' }, column.name)),
    card('raw', ...listSteps(example.steps), note(`${column.lower_is_better ? 'Lower' : 'Higher'} is better. The range is ${column.raw_range?.join(' to ')}.`)),
    card('normalized', ...(normalized[at] ? reduce : [note('Reduce has not run yet.')])),
    card('weighted', note(`The profile gives it weight ${column.weight}.`), weighted[at] && listSteps(example.weigh), totals && h('p', { class: 'mono' }, `${terms.join(' + ')} = `, h('b', {}, totals[row]))),
    card('total', h('b', {}, heading), note(selection)),
  ];
}

/** What the heatmaps leave out. @param {View} view */
export function listOmissions(view) {
  const { skipped, constant } = view;
  const points = (/** @type {View['constant'][0]} */ plugin) => (plugin.points === null ? plugin.name : `${plugin.name} (${plugin.points})`);
  return [
    skipped.length > 0 && h('span', {}, h('b', {}, `${plural(skipped.length, 'plugin')} skipped`), ` ${skipped.join(', ')}`),
    constant.length > 0 && h('span', {}, h('b', {}, `${count(constant.length)} equal on every node`), ` ${constant.map(points).join(', ')}`),
  ].filter(Boolean);
}

/** The heatmaps' numbers for screen readers. @param {View} view */
export function buildTable(view) {
  const layers = LAYERS.filter(({ layer }) => hasLayer(view, layer));
  const heads = view.algorithms.map(({ name }) => h('th', { scope: 'col' }, name));
  const rows = view.rows.names.map((name, row) => {
    const cells = view.algorithms.map((_, at) => h('td', {}, layers.map(({ layer }) => view.rows[layer][at]?.[row]).join(', ')));
    return h('tr', {}, h('th', { scope: 'row' }, name), cells);
  });
  const caption = h('caption', {}, `Scores: ${layers.map(({ layer }) => layer).join(', ')}`);
  return h('table', {}, caption, h('thead', {}, h('tr', {}, h('th', { scope: 'col' }, 'node'), heads)), h('tbody', {}, rows));
}
