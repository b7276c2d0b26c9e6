// @ts-check
// The overview of a large cluster.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describeResults, describeUsage, markWorkload } from '../../static/js/charts/overview-cells.js';
import { across, pitchWithin } from '../../static/js/elements/node-layout.js';

/** @param {string} zone @param {number} length */
const makeTiles = (zone, length) =>
  Array.from({ length }, (_, number) => ({ name: `${zone}${number}`, cpu: 0.5, state: 'ready' }));

test('the squares are the largest that keep the map low, and never wider than it', () => {
  for (
    const [width, pitch, ...counts] of [[900, 8, 334, 333, 333], [900, 3, 1667, 1667, 1666], [220, 3, 4990, 1, 9], [
      900,
      18,
      25,
    ]]
  ) {
    assert.equal(pitchWithin(counts, width, 72), pitch);
    assert.ok(across(width, pitch) * pitch <= width);
  }
});

test('a node has a total only after Sum, and never the mean of a binned row', () => {
  const tiles = makeTiles('n', 4).map((tile, index) => ({ ...tile, verdict: ['', '', 'cpu'][index] }));
  const describe = (/** @type {number[] | null} */ totals) =>
    describeResults(tiles, { names: ['n0', 'n1'], totals, bins: [1, 9] }).cells.map((cell) => cell.text);
  assert.deepEqual(describe(null), ['passes', 'passes', 'rejected (cpu)', 'not examined']);
  assert.deepEqual(describe([7, 3]).slice(0, 2), ['total 7', 'ranks lower']);
});

test('the nodes of a rollout are marked by version', () => {
  const picture = describeUsage(makeTiles('n', 3));
  markWorkload(picture, { name: 'web', new: ['n0'], old: ['n2'] });
  assert.deepEqual(picture.cells.map((cell) => cell.marks), [['new'], [], ['old']]);
});
