// @ts-check
// Builds the cells of the table: its headings, a workload's line, a fold of names, and the policies above them.
import { h, icon, sentence } from '../../dom.js';
import { count } from '../../format.js';
import { measureText } from '../../rows/text-width.js';
import { FOLD_LABELS } from './folds.js';
import { getSelection } from './lines.js';
import { countFitting, FONTS, SWATCH } from './widths.js';

/** @import {DipTag, FoldRow, Line, Name, PolicyTag, SubsetTag} from './types.js' */
/** @typedef {{text: string, colour?: number, title?: string}} Tag */

const [TAG_MARGINS, NAME_MARGINS] = [15, 13]; // px, as in workload-table.css

/** @param {string} text */
const buildHiddenText = (text) => h('span', { class: 'vh' }, text);

/** A role keeps a cell's meaning in browsers that drop it from a grid's items. @param {string} name @param {...any} children */
const buildCell = (name, ...children) => h('td', { role: 'gridcell', class: name }, ...children);

/** Return a cell that the arrows reach, and that Enter presses. @param {string} role @param {object} props @param {...any} children */
const buildItem = (role, props, ...children) =>
  h('span', { role, class: 'workload-item', tabindex: -1, ...props }, ...children);

/** @param {Element} item which is the cell */
const buildRowHeading = (item) => h('td', { role: 'none', class: 'workload-name' }, item);

/** @param {boolean} isForecast @param {boolean} hasLines whether there is more than folds */
export function buildHeadings(isForecast, hasLines) {
  /** @param {string} name @param {any} text */
  const build = (name, text, isShown = hasLines) =>
    h(
      'th',
      { role: 'columnheader', scope: 'col', class: name },
      h('span', { class: isShown ? null : 'vh' }, text),
    );
  const ready = isForecast ? [h('b', {}, 'would be ready '), 'without → with the edit'] : 'ready';
  return [
    build('workload-name', 'name', false),
    build('workload-kind', 'kind'),
    build('workload-ready', ready, hasLines || isForecast),
    build('workload-pods', 'pods'),
    build('workload-requests', 'each requests'),
    build('workload-rules', 'rules'),
    build('workload-cause', 'cause', false),
  ];
}

/** @param {number} colour */
const buildColour = (colour) => h('i', { 'data-colour': colour });

/** Return the colours of a line's bricks. 0 is grey. @param {Line} line */
const listColours = ({ subsets, colour }) => (subsets.length ? subsets.map((subset) => subset.colour) : [colour]);

/** @param {string} role @param {Line} line @param {Name} name @param {boolean} isSelected @param {number[]} colours @param {...any} more */
function buildName(role, line, { namespace, text }, isSelected, colours, ...more) {
  const props = {
    title: line.key.replace('/', ' '),
    'data-select': getSelection(line),
    'aria-current': isSelected && 'true',
  };
  return buildItem(
    role,
    props,
    colours.length > 0 && h('span', { class: 'workload-swatch' }, colours.map(buildColour)),
    namespace && h('span', { class: 'dim' }, `${namespace}/`, h('wbr')),
    h(line.after ? 'b' : 's', {}, text),
    ...more,
  );
}

/** Return a workload's worst moment, which leads there unless it is only forecast. @param {DipTag} dip */
function buildDip({ text, seq, is_serious: isSerious }) {
  const dip = seq ? buildItem('link', { 'data-moment': seq, title: 'Go to that moment' }, text) : h('span', {}, text);
  dip.classList.add('workload-dip');
  dip.toggleAttribute('data-serious', isSerious);
  return dip;
}

/** @param {Line} line */
function buildReady({ before, after, dip }) {
  const earlier = before !== after && h('span', { class: 'dim' }, `${before || 'none'} → `);
  const now = h('b', {}, after || 'gone', dip ? ', ' : null);
  return buildCell('workload-ready', earlier, now, dip ? buildDip(dip) : null);
}

/** @param {Line} line */
function buildMoves({ arrived, left, ending, pending }) {
  return buildCell(
    'workload-pods',
    arrived > 0 && [h('span', {}, `+${count(arrived)}`, buildHiddenText(' arrived')), ' '],
    left > 0 &&
      [h('span', {}, `−${count(left)} `, ending ? h('small', {}, ending) : buildHiddenText('left')), ' '],
    pending > 0 && h('b', {}, `${count(pending)} Pending`),
  );
}

/** @param {SubsetTag} subset @param {boolean} hasRule @returns {Tag} */
function describeSubset({ name, colour, pods, rule }, hasRule) {
  return { text: `${name}: ${count(pods)}${hasRule ? rule.replace(name, '') : ''}`, colour, title: rule };
}

/** @param {Tag} tag */
const measureTag = ({ text, colour }) => measureText(text) * FONTS.tag + TAG_MARGINS + (colour ? SWATCH : 0);

/** @param {Line} line @param {boolean} isSelected @param {number} room */
function buildTags({ subsets, rules }, isSelected, room) {
  /** @type {Tag[]} */
  const tags = [...subsets.map((subset) => describeSubset(subset, isSelected)), ...rules.map((text) => ({ text }))];
  const shown = countFitting(tags, measureTag, room);
  const rest = tags.slice(shown).map(({ text }) => text);
  const cell = buildCell(
    'workload-rules',
    tags.slice(0, shown).map(({ text, colour, title = text }) =>
      h('span', { title }, colour ? buildColour(colour) : null, text, ' ')
    ),
    rest.length > 0 && h('small', { title: rest.join('\n') }, `+${count(rest.length)}`, buildHiddenText(' more')),
  );
  cell.toggleAttribute('data-cut', room !== Infinity);
  return cell;
}

/**
 * Return the tags of the quotas and LimitRanges. A button shows those beyond the first `most`.
 * @param {PolicyTag[]} policies @param {number} most @param {boolean} isOpen @param {boolean} isForecast
 */
export function buildPolicies(policies, most, isOpen, isForecast) {
  const full = isForecast ? ' would reach a limit' : ' has reached a limit';
  const rest = policies.length - most;
  const label = isOpen ? 'Show fewer' : `+${count(rest)} more`;
  const tags = policies.slice(0, isOpen ? Infinity : most)
    .map(({ name, text, is_full: isFull }) =>
      h('span', { 'data-full': isFull }, h('b', {}, name, isFull ? full : null), text, ' ')
    );
  if (rest <= 0) return tags;
  const toggle = h('button', { type: 'button', 'aria-expanded': String(isOpen) }, label);
  return [...tags.slice(0, most), toggle, ...tags.slice(most)];
}

/** @param {string} text with markup */
const buildSentence = (text, className = '') => text && h('p', { class: className || null }, sentence(text), ' ');

/** @param {Line} line @param {Name} name @param {boolean} isSelected @param {number} room for its tags, or Infinity to show all */
export function buildLineCells(line, name, isSelected, room) {
  const sentences = [buildSentence(line.cause), isSelected && buildSentence(line.details, 'workload-details')];
  return [
    buildRowHeading(buildName('rowheader', line, name, isSelected, listColours(line))),
    buildCell('workload-kind', line.kind),
    buildReady(line),
    buildMoves(line),
    buildCell('workload-requests', line.requests || null),
    buildTags(line, isSelected, room),
    buildCell('workload-cause', sentences.filter(Boolean)),
  ];
}

/** A fold has a namespace only where it tells two names apart. @param {Name} name */
const shortenName = (name) => (name.isAmbiguous ? name : { ...name, namespace: '' });

/** @param {Line} line */
const getFigure = ({ has_problem: hasProblem, after, dip }) => (hasProblem ? after : dip?.is_serious ? dip.text : '');

/** Return the lines of a fold that there is room to name. @param {FoldRow} fold @param {(line: Line) => Name} getName @param {number} room @param {number} rows of names */
export function listNamed({ lines, isOpen }, getName, room, rows) {
  /** @param {Line} line */
  const measure = (line) => {
    const { namespace, text } = shortenName(getName(line));
    const words = measureText(`${namespace} ${text}`) * FONTS.name + measureText(getFigure(line)) * FONTS.bold;
    return words + NAME_MARGINS + (listColours(line).some(Boolean) ? SWATCH : 0);
  };
  return isOpen ? [] : lines.slice(0, countFitting(lines, measure, room, rows));
}

/** @param {FoldRow} fold @param {Line[]} named @param {(line: Line) => Name} getName @param {string} selected a line's key */
export function buildFoldCells({ lines, size, isOpen }, named, getName, selected) {
  const [{ place, reason }] = lines;
  const toggle = buildItem(
    'rowheader',
    { 'aria-expanded': String(isOpen) },
    icon(isOpen ? 'down' : 'right', 'icon-s'),
    `${count(size)} ${FOLD_LABELS[place]}`,
  );
  const names = named.flatMap((line) => {
    const figure = getFigure(line) && h('strong', {}, ` ${getFigure(line)}`);
    const colours = listColours(line).filter(Boolean);
    return [buildName('gridcell', line, shortenName(getName(line)), line.key === selected, colours, figure), ' '];
  });
  const rest = isOpen ? 0 : size - named.length;
  const more = rest > 0 && h('small', { role: 'gridcell' }, `+${count(rest)}`, buildHiddenText(' more'));
  const cause = !isOpen && reason && h('p', { role: 'gridcell' }, sentence(reason), ' ');
  const cells = h('td', { role: 'none', class: 'workload-names' }, h('div', {}, names, more), cause || null);
  return [buildRowHeading(toggle), cells];
}
