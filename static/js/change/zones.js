// @ts-check
// Nodes by zone, each with one bar for two states: before the edit and now, or without the edit and with it.
import { h } from '../dom.js';
import { count, plural } from '../format.js';
import { measureTrack } from '../rows/pod-bar.js';

/** @typedef {import('./types.js').Line} Line */
/** @typedef {import('./types.js').Section} Section */
/** @typedef {{headings: string[], kept?: string, arrived?: string, left?: string}} Words one heading means that only the present is shown */
/** @typedef {{words: Words, scale: number[], stepped: Set<string>, locate: (line: Line) => string | null}} Context */

const BAR = 144; // px, at the usual width
/** @type {Record<string, Words>} */
const WORDS = {
  forecast: { headings: ['cpu without', 'with'], kept: 'without the edit', arrived: 'arrives with it', left: 'leaves' },
  played: { headings: ['cpu before', 'now'], kept: 'there before the edit', arrived: 'arrived', left: 'left' },
  present: { headings: ['cpu'] },
};

/** @param {string | undefined} moment */
export const chooseWords = (moment) => WORDS[moment === 'forecast' ? moment : moment ? 'played' : 'present'];

/** @param {Line} line */
const isDown = ({ state }) => state === 'lost' || state === 'not ready';
/** @param {number | null} percent @param {string} absent */
const formatPercent = (percent, absent) => (percent === null ? absent : `${percent}%`);

/** Forget what the edit has changed, except that nodes are lost. @param {Section} section @returns {Section} */
export function keepPresent(section) {
  const lines = section.lines.filter(({ state }) => state !== 'removed').map((line) => ({
    ...line,
    state: line.state === 'added' ? '' : line.state,
    kept: line.kept.map((amount, resource) => amount + line.arrived[resource]),
    arrived: [0, 0],
    left: [0, 0],
  }));
  const { added = 0, ...states } = section.states;
  return { ...section, lines, states: { ...states, removed: 0, '': (states[''] ?? 0) + added } };
}

/** @param {Line} line @param {number} resource @param {number[]} scale */
function buildTrack(line, resource, scale) {
  const { allocatable } = line;
  const [kept, arrived, left] = [line.kept[resource], line.arrived[resource], line.left[resource]];
  const whole = Math.max(allocatable[resource], kept + arrived, kept + left) || 1;
  /** @param {string} part @param {number} start @param {number} amount */
  const buildPart = (part, start, amount) => amount > 0 && h('span', { 'data-part': part, style: `left:${(100 * start) / whole}%;width:${(100 * amount) / whole}%` });
  const width = measureTrack({ allocatable, scale, usage: '', pods: [] }, resource, BAR);
  const props = { 'data-absent': !allocatable[resource], 'data-oversize': allocatable[resource] > scale[resource], style: `width:${(100 * width) / BAR}%` };
  if (isDown(line)) return h('div', props, buildPart('lost', 0, kept + arrived), buildPart('left', kept, left));
  return h('div', props, buildPart('kept', 0, kept), buildPart('arrived', kept, arrived), buildPart('left', kept, left));
}

/** @param {Line} line @param {Context} context */
function buildLine(line, { words, scale, stepped, locate }) {
  const { name, short, state, old_percent: oldPercent, new_percent: newPercent } = line;
  const href = locate(line);
  const bar = h('div', { class: 'pod-bar', 'data-oversize': line.oversize || null, 'aria-hidden': 'true' }, scale.map((_, resource) => buildTrack(line, resource, scale)));
  const figures = [formatPercent(oldPercent, 'new'), state === 'lost' ? state : formatPercent(newPercent, 'gone')].slice(-words.headings.length);
  return h(
    'tr',
    { 'data-node': name, 'data-state': state || null, 'data-same': oldPercent === newPercent && !state, 'data-stepped': stepped.has(name) },
    h('th', { scope: 'row', title: name }, href ? h('a', { href }, short) : short),
    h('td', {}, bar, (state === 'cordoned' || state === 'not ready') && h('small', {}, state)),
    figures.map((figure) => h('td', {}, figure)),
  );
}

/** Such as "10 + 3 added" or "7 nodes · 3 lost". @param {Section['states']} states */
function countNodes({ added = 0, ...states }) {
  const nodes = Object.values(states).reduce((total, number) => total + number, 0);
  const marked = Object.entries(states).filter(([state, number]) => state && number);
  const isAlike = marked.some(([, number]) => number === nodes);
  const phrases = marked.map(([state, number]) => [isAlike ? '' : ' · ', h('b', { 'data-state': state }, `${count(number)} ${state}`)]);
  return [!isAlike && nodes > 0 && (added ? count(nodes) : plural(nodes, 'node')), ...phrases.flat(), added > 0 && h('b', { 'data-state': 'added' }, `${nodes ? ' + ' : ''}${count(added)} added`)];
}

/** @param {Section} section @param {Context} context */
function buildSection({ name, states, is_continued: isContinued, lines }, context) {
  const about = isContinued ? [name && 'continued'] : countNodes(states);
  const heading = h('th', { scope: 'col', colspan: 2, title: name || null }, h('span', { class: 'vh' }, 'Nodes '), h('b', { class: 'mono' }, name), ' ', about);
  const headings = context.words.headings.map((text) => h('th', { scope: 'col' }, text));
  return h(
    'table',
    { class: 'zone', 'data-lost': lines.every(isDown) },
    h('colgroup', {}, h('col'), h('col'), headings.map(() => h('col'))),
    h('thead', {}, h('tr', {}, heading, headings)),
    h('tbody', {}, lines.map((line) => buildLine(line, context))),
  );
}

/** @param {Section[][]} columns @param {Context} context */
export const buildColumns = (columns, context) =>
  columns.map((sections) => h('div', {}, sections.filter(({ lines }) => lines.length).map((section) => buildSection(section, context))));

/** Name the colours that the lines have. @param {Line[]} lines @param {Words} words */
export function buildLegend(lines, words) {
  const has = (/** @type {'arrived' | 'left'} */ part) => lines.some((line) => line[part].some(Boolean));
  const down = lines.filter(isDown);
  const isLost = down.every(({ state }) => state === 'lost');
  const entries = {
    kept: words.kept ?? 'requested cpu and memory',
    arrived: has('arrived') && words.arrived,
    left: has('left') && words.left,
    lost: down.length > 0 && (isLost ? 'on a lost node' : 'on a node that is not ready'),
  };
  return Object.entries(entries).filter(([, text]) => text).map(([part, text]) => h('span', {}, h('i', { 'data-part': part }), text));
}
