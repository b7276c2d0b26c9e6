// The map of the nodes: where keys lead.
import test from 'node:test';
import assert from 'node:assert/strict';
import { findTarget } from '../../static/js/elements/node-moves.js';

test('keys move within and between groups and stop at the ends', () => {
  const layOut = (group, length, top) => Array.from({ length }, (_, at) => ({ left: 11 * (at % 3), top: top + 11 * Math.floor(at / 3), group }));
  const places = [...layOut('a', 7, 0), ...layOut('b', 4, 60)];
  const walk = (keys, at = 0) => keys.reduce((place, key) => findTarget(key, places, place), at);
  assert.equal(walk(['ArrowRight', 'ArrowDown']), 4);
  assert.equal(walk(['ArrowDown', 'ArrowDown', 'ArrowDown']), 7);
  assert.equal(walk(['ArrowLeft', 'ArrowUp', 'PageUp']), 0);
  assert.equal(walk(['End', 'ArrowDown', 'ArrowRight', 'PageDown']), 10);
  assert.equal(walk(['PageDown']), 7);
  assert.deepEqual([9, 7].map((at) => walk(['PageUp'], at)), [7, 0]);
  assert.equal(walk(['Home'], 9), 0);
});
