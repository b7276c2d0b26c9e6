import assert from 'node:assert/strict';
import { test } from 'node:test';
import { partAt } from '../../static/js/charts/total-bars.js';
import { describeMap, describeSelection, describeTieBreak, listParts } from '../../static/js/map-reduce-view.js';
import { findBarStart, findDominantWeight } from '../../static/js/score-scale.js';
import { scaleOf, shades } from '../../static/js/scores.js';

const buildTask = (kind, label, ms, worker = 'w1') => ({ kind, label, worker, start_ms: 0, ms });
const VIEW = {
  phase: 'Bind',
  feasible: 2,
  ranges: [{ first: 0, last: 1, shown: 1 }, { first: 1, last: 2, shown: 1 }],
  algorithms: [{ name: 'A', normalizes: true }, { name: 'B' }, { name: 'C', whole_list: true }],
  tasks: [buildTask('map', 'node 1', 3), buildTask('map', 'node 2', 1), buildTask('map', 'C: whole list', 2), buildTask('reduce', 'A', 4)],
  tie_break: { draws_at_each_tie: true, nodes: [{ ordinal: 1 }, { ordinal: 2 }], earlier_draws: 2, has_equal_chances: true },
};
const MAPS = ['map node 2', 'map C: whole list', 'map node 1'];

test('parts appear in the order in which their tasks ended, up to the phase', () => {
  assert.deepEqual(listParts(VIEW), [...MAPS, 'reduce A', 'totals', 'draw 1', 'draw 2', 'winner']);
  assert.deepEqual(listParts(VIEW, 'Map'), MAPS);
  assert.deepEqual(listParts({ ...VIEW, phase: 'Pop' }, 'Reduce'), []);
});

test('only tasks that workers ran are called Celery tasks', () => {
  assert.equal(describeMap(VIEW), 'one Celery task per node');
  assert.equal(describeMap({ ...VIEW, feasible: 250 }), '2 Celery tasks for 250 nodes');
  assert.equal(describeMap({ ...VIEW, tasks: [buildTask('map', 'node 1', 1, 'core')] }), 'one task per node, in process');
  assert.equal(describeMap({ ...VIEW, tasks: [...VIEW.tasks, buildTask('map', 'node 1', 1, 'core')] }), 'one task per node');
  assert.equal(describeMap({ ...VIEW, tasks: [] }), 'one task per node');
});

test('the tie-break says what its cards leave out', () => {
  assert.match(describeTieBreak(VIEW.tie_break, 2), /Not shown: 2 earlier draws at lower totals/);
  assert.equal(describeTieBreak({ earlier_draws: 0, has_equal_chances: false }, 3), 'Podium draws one of the 3 tied nodes. The real chances are unequal in this version.');
});

test('a selection without a tie names the lead, or the real scheduler’s other choice', () => {
  const rows = { names: ['a', 'b'], totals: [5, 7] };
  assert.equal(describeSelection({ rows, winner: 'b' }), 'No tie: `b` leads by 2 points.');
  assert.match(describeSelection({ rows, winner: 'a' }), /^The real scheduler chose `a`/);
});

test('a weight of 10,000 flattens neither colours nor bars', () => {
  const normalized = [[5, 10], [10, 0], [2, 4]];
  const cycle = {
    max_score: 10,
    algorithms: [1, 10_000, 1].map((weight) => ({ weight, state: 'as_is' })),
    rows: { raw: normalized, normalized, weighted: [] },
  };
  assert.deepEqual([findBarStart(cycle), scaleOf(cycle)], [100_000, 20]);
  assert.deepEqual(shades(cycle, 0, 'normalized', [5, 10]), [50, 100]);
  assert.deepEqual(shades(cycle, 0, 'weighted', [5, 10]), [50, 100]);
  assert.deepEqual(shades(cycle, 1, 'weighted', [100_000, 0]), [100, 0]);
  assert.deepEqual([100_004, 100_006, 100_007].map((points) => partAt(cycle, 0, points)), [0, 2, -1]);
  assert.equal(findDominantWeight({ algorithms: [{ weight: 100 }, { weight: 1 }] }), Infinity);
});
