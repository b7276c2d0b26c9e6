// @ts-check
// The matrix of the map and reduce view: a row for each node beside its Map task, a column for each plugin above its Reduce task.
import { h, worded } from '../dom.js';
import { count, milliseconds } from '../format.js';
import { TOTALS, WINNER, describeMap, describeReduce, getListKey, getRangeKey, getReduceKey, getTaskKey, groupColumns } from '../map-reduce-view.js';

/** @typedef {import('../map-reduce-view.js').View} View */
/** @typedef {import('../map-reduce-view.js').Column & {at: number}} Column */

const SHADES = 20;
const LIGHT_FROM = 9; // the first shade that takes dark text
const AVOID = 'NodePreferAvoidPodsPriority';

/** @param {View} view @param {Set<string>} parts those that have appeared @param {(column: Column) => Node} buildWeight */
export function buildTable(view, parts, buildWeight) {
  const groups = groupColumns(view);
  const columns = [...groups.reduced, ...groups.plain, ...groups.whole];
  const weights = columns.map((column) => h('td', { 'data-framed': hasTask(column) }, buildWeight(column)));
  const weightRow = h('tr', { class: 'mr-weights' }, h('th', { scope: 'row', colspan: 2 }, h('b', {}, 'Weight')), weights, h('td'));
  return h(
    'table',
    { class: 'mr-table', role: 'grid', 'aria-label': 'Scores by node', 'data-dense': view.rows.names.length > 10 },
    h('thead', {}, buildTitles(view, groups), h('tr', {}, columns.map(buildHead)), weightRow),
    h('tbody', {}, buildRows(view, columns, parts)),
    h('tfoot', {}, buildReduceRow(view, groups, parts)),
  );
}

/** @param {View} view @param {ReturnType<typeof groupColumns>} groups */
function buildTitles(view, { reduced, plain, whole }) {
  /** @param {number} colspan @param {Node} title @param {string} about */
  const buildTitle = (colspan, title, about, rowspan = 1) => colspan > 0 && h('th', { scope: 'col', colspan, rowspan }, title, ' ', h('small', {}, about));
  const hasFunction = view.has_functions;
  const scale = `from 0 to ${view.max_score}`;
  return h(
    'tr',
    { class: 'mr-titles' },
    buildTitle(2, h('b', {}, 'Map'), reduced.length + plain.length ? describeMap(view) : '', 2),
    hasFunction ? buildTitle(reduced.length + plain.length, h('b', { class: 'mono' }, 'results[priority][node]'), `scores ${scale}`) : buildTitle(reduced.length + plain.length, h('b', {}, 'Scores'), scale),
    buildTitle(whole.length, h('b', {}, hasFunction ? 'Function' : 'Whole list'), 'all nodes at once'),
    buildTitle(1, h('b', {}, view.leaders ? 'Preview' : 'Total'), 'Σ score × weight', 2),
  );
}

/** A column that has a task of its own is framed. @param {Column} column */
const hasTask = (column) => column.normalizes || column.whole_list;

/** @param {Column} column */
function buildHead(column) {
  const layers = column.normalizes && h('span', { class: 'mr-pair mr-layers', 'aria-hidden': 'true' }, h('span', {}, 'raw'), h('span', {}, 'reduced'));
  return h('th', { scope: 'col', class: 'mr-head', 'data-framed': hasTask(column), title: column.name }, h('span', { class: 'mr-name' }, worded(column.name)), h('span', { class: 'mr-short' }, column.short), layers);
}

/** @param {View} view @param {Set<string>} parts @param {string} key @param {string} text */
function buildTask({ tasks }, parts, key, text) {
  const task = tasks.find((one) => getTaskKey(one) === key);
  const state = parts.has(key) ? (task ? 'done' : 'planned') : 'waiting';
  const where = task && `${task.worker === 'core' ? 'In process' : `Worker ${task.worker}`}, ${milliseconds(task.ms)}`;
  return h('span', { class: 'mr-task', 'data-state': state, title: state === 'done' && where }, text);
}

/** @param {View} view @param {Column[]} columns @param {Set<string>} parts */
function buildRows(view, columns, parts) {
  const { names, zones } = view.rows;
  const hasMap = columns.some((column) => !column.whole_list);
  const owners = view.ranges.flatMap((range, index) => Array.from({ length: range.shown }, (_, offset) => ({ range, index, offset })));
  return owners.map(({ range, index, offset }, row) => {
    const [key, size] = [getRangeKey(range), range.last - range.first];
    const task = hasMap && [buildTask(view, parts, key, `map ${index}`), range.shown > 1 && h('small', {}, range.shown < size ? `${range.shown} of ${count(size)}` : `${size} nodes`)];
    return h(
      'tr',
      { 'data-state': view.leaders ? view.rows.rank?.[row] === 1 && 'preview' : names[row] === view.winner && parts.has(WINNER) && 'win' },
      offset === 0 && h('td', { class: 'mr-map', rowspan: range.shown, 'data-range': range.shown > 1 }, task),
      h('th', { scope: 'row', class: 'mr-node' }, h('span', {}, h('span', { class: 'clip', title: [names[row], zones[row]].filter(Boolean).join(', ') }, names[row]))),
      columns.map((column) => buildCell(view, column, row, parts.has(column.whole_list ? getListKey(column) : key), parts)),
      buildTotal(view, row, parts),
    );
  });
}

/** @param {View} view @param {Column} column @param {number} row @param {boolean} isMapped @param {Set<string>} parts */
function buildCell({ rows, max_score: most }, column, row, isMapped, parts) {
  const raw = isMapped ? rows.raw[column.at]?.[row] : undefined;
  const score = !column.normalizes ? raw : parts.has(getReduceKey(column)) ? rows.normalized[column.at]?.[row] : undefined;
  const shade = score === undefined ? null : Math.round((Math.min(most, Math.max(0, score)) * SHADES) / most);
  const look = shade === null ? '' : ` h${String(shade).padStart(2, '0')} ${shade < LIGHT_FROM ? 'mr-dark' : 'mr-light'}`;
  const figures = [column.normalizes && h('span', { class: 'mr-raw' }, raw), ' ', h('span', { class: `mr-score${look}` }, score)];
  const words = raw === undefined ? 'no score yet' : column.normalizes ? `raw ${raw}${score === undefined ? '' : `, reduced ${score}`}` : raw;
  const props = { class: column.normalizes ? 'mr-cell mr-pair' : 'mr-cell', 'data-plugin': column.name };
  return h('td', { 'data-framed': hasTask(column) }, buildButton(rows.names[row], `${column.name}: ${words}`, raw !== undefined, props, figures));
}

/** @param {View} view @param {number} row @param {Set<string>} parts */
function buildTotal({ rows, algorithms, winner, leaders, tie_break: tieBreak }, row, parts) {
  const [node, total] = [rows.names[row], parts.has(TOTALS) ? rows.totals?.[row] : undefined];
  const ordinal = total === undefined ? 0 : (tieBreak?.ordinals[row] ?? 0);
  const isAvoided = total !== undefined && rows.raw[algorithms.findIndex(({ name }) => name === AVOID)]?.[row] === 0;
  const outcome = node === winner && parts.has(WINNER) ? 'chosen' : ordinal ? 'tied' : isAvoided ? 'avoided' : '';
  const word = leaders ? describeRank(rows.rank?.[row] ?? 0, leaders) : outcome;
  const figure = total === undefined ? '' : count(total);
  const button = buildButton(node, `total: ${figure || 'none yet'}`, total !== undefined, { class: 'mr-sum' }, figure);
  return h('td', { class: 'mr-total', 'data-tied': ordinal > 0 }, h('span', {}, button, ' ', ordinal > 0 && h('span', { class: 'mr-ordinal' }, ordinal), ' ', h('span', {}, word)));
}

/** A node's place in a preview. @param {number} rank @param {string[]} leaders */
function describeRank(rank, leaders) {
  if (rank > 1) return `rank ${count(rank)}`;
  return leaders.length > 1 ? 'would tie' : 'would win';
}

/** @param {string} node @param {string} label @param {boolean} isKnown @param {object} props @param {unknown} content */
const buildButton = (node, label, isKnown, props, content) =>
  h('button', { type: 'button', tabindex: -1, 'data-node': node, 'aria-label': `${node}, ${label}`, 'aria-disabled': !isKnown && 'true', ...props }, content);

/** @param {View} view @param {ReturnType<typeof groupColumns>} groups @param {Set<string>} parts */
function buildReduceRow(view, { reduced, plain, whole }, parts) {
  const reducing = [...reduced, ...whole.filter((column) => column.normalizes)];
  const buildTasks = (/** @type {Column} */ column) =>
    h(
      'td',
      { 'data-framed': true },
      column.whole_list && buildTask(view, parts, getListKey(column), view.has_functions ? 'function' : 'map all'),
      column.normalizes && buildTask(view, parts, getReduceKey(column), `reduce ${reducing.indexOf(column)}`),
    );
  return h(
    'tr',
    { class: 'mr-reduces' },
    h('th', { scope: 'row', colspan: 2 }, h('b', {}, 'Reduce'), ' ', h('small', {}, reducing.length ? describeReduce(view) : '')),
    reduced.map(buildTasks),
    plain.length > 0 && h('td', { colspan: plain.length }, h('span', { class: 'mr-final' }, h('span', {}, plain.length > 1 ? 'no reduce: the raw score is final' : 'no reduce'))),
    whole.map(buildTasks),
    h('td'),
  );
}
