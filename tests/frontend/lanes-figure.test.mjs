// The geometry of the timeline's lanes.
import assert from 'node:assert/strict';
import test from 'node:test';
import { centerSpan, formatTime, gatherFlags, listSegments, listTicks } from '../../static/js/lanes/figure.js';

const SECOND = 1_000_000;
const SPAN = [0, 500 * SECOND];

test('ticks are round, and a time has no needless digits', () => {
  assert.deepEqual(listTicks(SPAN, 400).map(formatTime), ['0', '2 min', '4 min', '6 min']);
  const times = [0.25, 90, 330.5, 3700, 1_789_378_200].map((seconds) => formatTime(seconds * SECOND));
  assert.deepEqual(times, ['0.25 s', '1:30', '5:30.5', '1:01:40', '09:30:00']);
});

test('short stays stand side by side, but do not move a long one', () => {
  const bar = (start, end) => ({ start, end, shade: 'active', label: 'ActiveQ', title: '' });
  const bars = [...Array.from({ length: 9 }, (_, at) => bar(at, at + 1)), bar(9, 300 * SECOND)];
  const segments = listSegments({ bars }, 0, SPAN, 500);
  assert.deepEqual(segments.map(({ start }) => start / SECOND), [0, 2, 4, 6, 9 / SECOND]);
  assert.deepEqual(segments.map(({ label }) => label), ['', '', '', '', 'ActiveQ']);
});

test('edits that would cover each other share a mark', () => {
  const flags = [0, 0, 100].map((seconds, at) => ({ at: seconds * SECOND, number: at + 1 }));
  assert.deepEqual(gatherFlags(flags, SPAN, 500).map(({ numbers }) => numbers), [[1, 2], [3]]);
});

test('a shared mark is off only if the edit that it names is', () => {
  const [shared] = gatherFlags([{ at: 0, number: 1, is_off: true }, { at: 0, number: 2, label: 'on' }], SPAN, 500);
  assert.deepEqual([shared.label, shared.is_off], ['on', undefined]);
});

test('a zoom stays within the run', () => {
  assert.deepEqual(centerSpan(0, 100 * SECOND, SPAN), [0, 100 * SECOND]);
  assert.equal(centerSpan(0, Infinity, SPAN), null);
});
