// What is said of changes that were tried for a waiting pod.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { better, describeRest, selectLeading, summary } from '../../static/js/fixes.js';

const asked = (total, more = {}) => ({ seq: 1284, total, as_it_is: '', silent: [], ...more });
const [fits, none] = [{ outcome: 'fits' }, { outcome: 'no help' }];

test('fixes come in the order of their ranks, part by part', () => {
  const [a, b, c] = [[0, 0, 1, 0.25, 3], [0, 0, 1, 0.5, 1], [2, 0, 0, 0, 0]].map((rank) => ({ rank }));
  assert.deepEqual([c, b, a].sort(better), [a, b, c]);
  assert.equal(better(a, a), 0);
});

test('one sentence tells how many were tried, and says openly that none was found', () => {
  assert.equal(summary(asked(4), [fits, fits, fits, none]), '4 changes evaluated, 3 help.');
  assert.equal(summary(asked(1), [fits]), '1 change evaluated, it helps.');
  assert.equal(summary(asked(2), [none, none]), 'No suggested fixes. 2 changes evaluated; none makes the pod schedulable.');
  assert.equal(summary(asked(0), []), 'No suggested fixes. No candidate changes.');
  assert.match(summary(asked(1, { silent: ['A', 'B'] }), [none]), / Unsupported: A and B\.$/);
  assert.doesNotMatch(summary(asked(1, { silent: ['A'] }), [fits]), /Unsupported/);
  const fine = asked(0, { as_it_is: 'Lands on `n1`' });
  assert.equal(summary(fine, []), 'Needs no change. Lands on `n1`. The pod is still queued.');
});

test('risky fixes lead only if nothing else helps, and the rest is named for what it is', () => {
  const [low, high] = [{ ...fits, risk: 'low' }, { ...fits, risk: 'high' }];
  assert.deepEqual([[high, low, none], [high, none], [none]].map(selectLeading), [[low], [high], []]);
  assert.deepEqual([[high, high], [high, none], [none]].map(describeRest), ['2 more, with high risk', '2 more', '1 change that does not help']);
});
