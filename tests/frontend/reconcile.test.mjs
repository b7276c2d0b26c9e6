// Where a reconcile's subsets stand.
import assert from 'node:assert/strict';
import test from 'node:test';
import { findSpans } from '../../static/js/board/stage/reconcile.js';

const rows = ['a', 'b', 'c'].map((name, at) => ({ name, top: 100 + 40 * at, height: 40 }));

test('a subset spans its nodes, in any order, and one without nodes has no place', () => {
  assert.deepEqual(findSpans([['c', 'b'], [], ['a']], rows), [{ top: 140, height: 80 }, null, {
    top: 100,
    height: 40,
  }]);
});

test('subsets that interleave, overlap or have no node at all are listed', () => {
  for (const subsets of [[['a', 'c'], ['b']], [['a', 'b'], ['b']], [[], []]]) {
    assert.equal(findSpans(subsets, rows), null);
  }
});
