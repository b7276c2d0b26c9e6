// @ts-check
// The table of what an edit would change, beside a small cluster's nodes. See dashboard/board/stage/forecast.py.
import { h, sentence } from '../../dom.js';
import { count } from '../../format.js';
import { buildOwnerName } from './lists.js';

const HEADINGS = ['workload', 'ready without', 'ready with', 'pods', 'reason'];
const RESULT_HEADINGS = ['workload', 'ready before', 'ready now', 'pods', 'reason'];

/** @param {import('../../rows/types.js').StageForecast} forecast */
export function buildDifferences({ differences, added_nodes: added, removed_nodes: removed }) {
  const notes = [
    added.length > 0 && `Nodes that would be added: ${added.join(', ')}.`,
    removed.length > 0 && `Nodes that would be removed: ${removed.join(', ')}.`,
  ].filter(Boolean).map((text) => h('p', { class: 'stage-note' }, text));
  return differences.length ? [buildTable(differences, HEADINGS), ...notes] : notes;
}

/** @param {import('../../rows/types.js').Difference[]} differences since the latest command */
export const buildResult = (differences) => [buildTable(differences, RESULT_HEADINGS)];

/** @param {import('../../rows/types.js').Difference[]} differences @param {string[]} labels */
function buildTable(differences, labels) {
  const hasReasons = differences.some(({ reason }) => reason);
  const headings = (hasReasons ? labels : labels.slice(0, -1)).map((text) => h('th', { scope: 'col' }, text));
  const body = h('tbody', {}, differences.map((difference) => buildRow(difference, hasReasons)));
  return h('table', { class: 'stage-differences' }, h('thead', {}, h('tr', {}, headings)), body);
}

/** @param {import('../../rows/types.js').Difference} difference @param {boolean} hasReasons */
function buildRow({ key, ready_without: without, ready_with: edited, is_harmed: isHarmed, ...rest }, hasReasons) {
  const moves = rest.moves.map(([node, pods]) =>
    h(
      'span',
      { 'data-move': pods > 0 ? 'gain' : 'loss' },
      `${pods > 0 ? '+' : '−'}${count(Math.abs(pods))} on ${node} `,
    )
  );
  const pending = rest.pending > 0 && h('span', { 'data-move': 'pending' }, `${count(rest.pending)} Pending `);
  return h(
    'tr',
    { 'data-harmed': isHarmed },
    h('th', { scope: 'row' }, buildOwnerName(key)),
    h('td', { class: 'stage-figure dim' }, without || '–'),
    h('td', { class: 'stage-figure' }, edited || '–'),
    h('td', {}, h('div', {}, pending, moves)),
    hasReasons && h('td', {}, sentence(rest.reason), rest.explanation && h('p', {}, sentence(rest.explanation))),
  );
}
