// @ts-check
// The data of the map and reduce view (`MapReduceView` in dashboard/cycles/schemas.py), the order in which its parts
// appear, and the words for it.
import { count, plural } from './format.js';
import { applyPreview } from './weights.js';

/**
 * @typedef {{name: string, short: string, weight: number, state: string, normalizes: boolean, whole_list: boolean}} Column
 * @typedef {{names: string[], zones: string[], raw: (number[] | null)[], normalized: (number[] | null)[],
 *   totals: number[] | null, rank: number[] | null}} Rows
 * @typedef {{first: number, last: number, shown: number}} MapRange
 * @typedef {{kind: string, label: string, worker: string, start_ms: number, ms: number}} Task
 * @typedef {{node: string, ordinal: number, value: number | null, leader: string}} TiedNode
 * @typedef {{draws_at_each_tie: boolean, nodes: TiedNode[], ordinals: number[], earlier_draws: number,
 *   has_equal_chances: boolean}} TieBreak
 * @typedef {{number: number, phase: string, version: string, is_classic: boolean, has_functions: boolean,
 *   max_score: number, algorithms: Column[], rows: Rows, feasible: number, ranges: MapRange[], execution: string, skipped: string[],
 *   tasks: Task[], winner: string, leaders?: string[], tie: {count: number, seed: number, nodes: string[]} | null,
 *   tie_break: TieBreak | null, today: {version: string, sentence: string, has_scores: boolean} | null}} View
 */

const PHASES = ['Map', 'Reduce', 'Sum', 'Select', 'Reserve', 'Bind'];
const PREVIEW_LEADERS = 3;

// A part is something that appears at once: a task's scores, the totals, a draw or the winner. These are their keys.
export const [TOTALS, WINNER] = ['totals', 'winner'];
/** @param {{kind: string, label: string}} task */
export const getTaskKey = ({ kind, label }) => `${kind} ${label}`;
/** As `format_range` in scheduler/execution/ranges.py. @param {MapRange} range */
export const getRangeKey = ({ first, last }) => (last - first > 1 ? `map nodes ${first + 1}–${last}` : `map node ${last}`);
/** @param {Column} column */
export const getListKey = ({ name }) => `map ${name}: whole list`;
/** @param {Column} column */
export const getReduceKey = ({ name }) => `reduce ${name}`;
/** @param {TiedNode} tied */
export const getDrawKey = ({ ordinal }) => `draw ${ordinal}`;

/**
 * The parts that exist after a phase, in the order in which they came about.
 * @param {View} view @param {string} [phase] an earlier one than the view's own
 */
export function listParts(view, phase = view.phase) {
  const reached = Math.min(PHASES.indexOf(phase), PHASES.indexOf(view.phase));
  const ends = new Map(view.tasks.map((task) => [getTaskKey(task), task.start_ms + task.ms]));
  const sortByEnd = (/** @type {string[]} */ keys) => keys.sort((a, b) => (ends.get(a) ?? 0) - (ends.get(b) ?? 0));
  const draws = view.tie_break?.draws_at_each_tie ? view.tie_break.nodes.map(getDrawKey) : [];
  return [
    sortByEnd([...view.ranges.filter(({ shown }) => shown).map(getRangeKey), ...view.algorithms.filter((column) => column.whole_list).map(getListKey)]),
    sortByEnd(view.algorithms.filter((column) => column.normalizes).map(getReduceKey)),
    [TOTALS],
    [...draws, WINNER],
  ].slice(0, reached + 1).flat();
}

/**
 * The view under edited weights. Rows stay beside their Map tasks, and a sample gains the nodes that would lead.
 * @param {View} view @param {import('./weights.js').Preview} preview @returns {View}
 */
export function buildPreviewView(view, preview) {
  const shown = view.rows.names.map((name) => preview.rows.names.indexOf(name));
  if (shown.length === view.feasible) return applyPreview(view, preview, shown);
  const picked = [...new Set([...shown, ...preview.order.slice(0, PREVIEW_LEADERS)])].sort((a, b) => a - b);
  const ranges = view.ranges.map((range) => ({ ...range, shown: picked.filter((row) => row >= range.first && row < range.last).length }));
  return { ...applyPreview(view, preview, picked), ranges };
}

/** The columns with a Reduce, those without, and those that score the whole list. `at` indexes the rows' layers. @param {View} view */
export function groupColumns({ algorithms }) {
  const columns = algorithms.map((column, at) => ({ ...column, at }));
  return {
    reduced: columns.filter((column) => !column.whole_list && column.normalizes),
    plain: columns.filter((column) => !column.whole_list && !column.normalizes),
    whole: columns.filter((column) => column.whole_list),
  };
}

/** `Celery task` if workers ran all tasks of this kind, and how to say if none did. @param {Task[]} tasks @param {string} kind */
function describeTasks(tasks, kind) {
  const workers = tasks.filter((task) => task.kind === kind).map(({ worker }) => worker);
  if (workers.length && !workers.includes('core')) return ['Celery task', ''];
  return ['task', workers.length && workers.every((worker) => worker === 'core') ? ', in process' : ''];
}

/** @param {View} view */
export function describeMap({ ranges, feasible, tasks }) {
  const [noun, where] = describeTasks(tasks, 'map');
  return `${ranges.length === feasible ? `one ${noun} per node` : `${plural(ranges.length, noun)} for ${plural(feasible, 'node')}`}${where}`;
}

/** @param {View} view */
export function describeReduce({ tasks, is_classic: isClassic }) {
  const [noun, where] = describeTasks(tasks, 'reduce');
  return `one ${noun} per ${isClassic ? 'priority' : 'plugin'}${where}`;
}

/** How the node was selected, if no tie-break is shown. Names are in backticks. @param {View} view */
export function describeSelection({ rows: { names, totals }, winner }) {
  if (!totals) return '';
  const [best, next] = totals.toSorted((a, b) => b - a);
  if (winner && totals[names.indexOf(winner)] < best) return `The real scheduler chose \`${winner}\`, which does not have the highest total.`;
  if (best === next) return `Several nodes tie at ${count(best)}.`;
  return `No tie: \`${names[totals.indexOf(best)]}\` leads by ${plural(best - next, 'point')}.`;
}

/** The rule of the tie-break, with what its cards leave out. @param {TieBreak} tieBreak @param {number} tied */
export function describeTieBreak(tieBreak, tied) {
  const rule = tieBreak.draws_at_each_tie ? 'The k-th tied node takes the lead with chance 1/k.' : `Podium draws one of the ${count(tied)} tied nodes.`;
  const earlier = tieBreak.earlier_draws ? ` Not shown: ${plural(tieBreak.earlier_draws, 'earlier draw')} at lower totals.` : '';
  return `${rule}${earlier}${tieBreak.has_equal_chances ? '' : ' The real chances are unequal in this version.'}`;
}
