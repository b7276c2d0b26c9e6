// Names of tiles: whole where there is room.
import test from 'node:test';
import assert from 'node:assert/strict';
import { naming } from '../../static/js/elements/tile-names.js';

const group = (names, prefix = 0) => [{ tiles: names.map((name) => ({ name, short: name.slice(prefix) })) }];
const many = (length, name) => Array.from({ length }, (_, at) => `${name}${at}`);

test('short names are whole, however many nodes there are', () => {
  assert.deepEqual(naming(group(many(500, 'node-'), 5)), { whole: true, letters: 8 });
});

test('longer names are whole where few nodes leave room', () => {
  assert.deepEqual(naming(group(['openb-node-0001', 'openb-node-0002'], 11)), { whole: true, letters: 15 });
});

test('where there is none, what all names share is left out', () => {
  assert.deepEqual(naming(group(many(100, 'openb-node-00'), 11)), { whole: false, letters: 4 });
  assert.equal(naming(group(['x'.repeat(40)])).letters, 22);
});
