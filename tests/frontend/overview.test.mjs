// @ts-check
// The overview of a large cluster.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describeResults, describeUsage, markWorkload } from '../../static/js/charts/overview-cells.js';
import { arrangeNodes, findTile } from '../../static/js/charts/overview.js';

/** @param {string} zone @param {number} length */
const makeTiles = (zone, length) => Array.from({ length }, (_, number) => ({ name: `${zone}${number}`, cpu: 0.5, state: 'ready' }));

test('every node has one cell within the width, where the pointer finds it', () => {
  for (const [width, ...sizes] of [[900, 334, 333, 333], [220, 4990, 1, 9], [900, 25]]) {
    const zones = sizes.map((size, zone) => ({ name: `${zone}`, cpu: 0, tiles: makeTiles(`${zone}-`, size) }));
    const grid = arrangeNodes(zones, width);
    const names = grid.edges.flatMap((y) => Array.from({ length: Math.floor(width / grid.size) }, (_, column) => findTile(grid, column * grid.size, y)?.name));
    assert.deepEqual(names.filter(Boolean).sort(), zones.flatMap((zone) => zone.tiles.map((tile) => tile.name)).sort());
  }
});

test('a node has a total only after Sum, and never the mean of a binned row', () => {
  const tiles = makeTiles('n', 4).map((tile, index) => ({ ...tile, verdict: ['', '', 'cpu'][index] }));
  const describe = (/** @type {number[] | null} */ totals) => describeResults(tiles, { names: ['n0', 'n1'], totals, bins: [1, 9] }).cells.map((cell) => cell.text);
  assert.deepEqual(describe(null), ['passes', 'passes', 'rejected (cpu)', 'not examined']);
  assert.deepEqual(describe([7, 3]).slice(0, 2), ['total 7', 'ranks lower']);
});

test('the nodes of a rollout are marked by version', () => {
  const picture = describeUsage(makeTiles('n', 3));
  markWorkload(picture, { name: 'web', new: ['n0'], old: ['n2'] });
  assert.deepEqual(picture.cells.map((cell) => cell.marks), [['new'], [], ['old']]);
});
