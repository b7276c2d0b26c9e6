// @ts-check
// Turns the table into rows. A fold is one row of names, unless it is short and there is room for its lines. Pure.

/** @import {FoldRow, Line, Place, Row, Table} from './types.js' */

export const MOST_LINES = 6; // a longer group is always folded, and a table up to this length shows all rules
const [LINE, CAUSE] = [25, 17]; // px, as in workload-table.css

/** @type {Record<Place, string>} */
export const FOLD_LABELS = {
  worse: 'worse off',
  changed: 'changed',
  troubled: 'with a problem',
  waiting: 'waiting',
  gone: 'gone',
  unchanged: 'unchanged',
};

/** @param {Line} line */
const buildLineRow = (line) => ({ id: line.key, line });

/** Return the px that a row takes if nothing wraps. @param {Row} row @param {boolean} isNarrow */
export function estimateHeight(row, isNarrow) {
  const sentence = 'line' in row ? row.line.cause : !row.isOpen && row.lines[0].reason;
  const height = LINE + (sentence ? CAUSE : 0);
  return isNarrow ? 2 * height + ('line' in row && row.line.rules.length ? CAUSE : 0) : height;
}

/** @param {Table} table @returns {FoldRow[]} */
function listGroups({ lines, folds }) {
  let end = 0;
  return folds.map(({ id, size, sent }) => ({ id, size, lines: lines.slice(end, end += sent), isOpen: false }));
}

/**
 * Return the groups to fold: the long ones, and then from the last one up until the rest fits.
 * A short table scrolls rather than hide a rule or a cause.
 * @param {FoldRow[]} groups @param {number} room in px @param {boolean} isNarrow
 */
function chooseFolds(groups, room, isNarrow) {
  const folds = new Set(groups.filter(({ size }) => size > MOST_LINES));
  const isShort = groups.reduce((total, { lines }) => total + lines.length, 0) <= MOST_LINES;
  const saysMore = (/** @type {Line} */ line) => line.rules.length || line.subsets.length || line.cause;
  /** @param {FoldRow} group */
  const measure = (group) =>
    (folds.has(group) ? [group] : group.lines.map(buildLineRow))
      .reduce((height, row) => height + estimateHeight(row, isNarrow), 0);
  let excess = groups.reduce((height, group) => height + measure(group), -room);
  for (const group of groups.toReversed()) {
    if (excess <= 0) break;
    if (group.lines.length < 2 || (isShort && group.lines.some(saysMore))) continue;
    excess -= measure(group);
    folds.add(group);
    excess += measure(group);
  }
  return folds;
}

/**
 * Return the rows. An open fold is followed by its lines, and a closed one by its selected line.
 * @param {Table} table
 * @param {{room: number, isNarrow: boolean, opened: string[], selected: string}} options `selected` is a line's key
 * @returns {Row[]}
 */
export function arrangeRows(table, { room, isNarrow, opened, selected }) {
  const groups = listGroups(table);
  const folds = chooseFolds(groups, room, isNarrow);
  return groups.flatMap((group) => {
    if (!folds.has(group)) return /** @type {Row[]} */ (group.lines.map(buildLineRow));
    const isOpen = opened.includes(group.id);
    return [{ ...group, isOpen }, ...group.lines.filter(({ key }) => isOpen || key === selected).map(buildLineRow)];
  });
}
