import assert from 'node:assert/strict';
import { test } from 'node:test';
import { arrangeRows } from '../../static/js/board/table/folds.js';
import { describeCounts, nameLines } from '../../static/js/board/table/lines.js';
import { describePods } from '../../static/js/queue/pod-card.js';
import { initial, reduce } from '../../static/js/store.js';

const PLAIN = { place: 'unchanged', reason: '', cause: '', rules: [], subsets: [], before: '1/1', after: '1/1' };
const buildLine = (label, more) => ({ ...PLAIN, key: `Deployment/shop/${label}`, label, ...more });
const buildLines = (labels, more) => [...labels].map((label) => buildLine(label, more));

function arrange(lines, room, more) {
  const folds = [...Map.groupBy(lines, ({ place, reason }) => place + reason)]
    .map(([id, { length }]) => ({ id, size: length, sent: length }));
  const rows = arrangeRows({ lines, folds }, { room, isNarrow: false, opened: [], selected: '', ...more });
  return rows.map((row) => row.line?.label ?? `(${row.size})`).join('');
}

test('lines with one place and reason fold above six, and from the last up for lack of room', () => {
  const worse = [...buildLines('ab', { place: 'worse', reason: 'x' }), buildLine('c', { place: 'worse', reason: 'y' })];
  const lines = [...worse, ...buildLines('de', { place: 'changed' }), ...buildLines('fghijkl')];
  assert.deepEqual([1000, 125, 0].map((room) => arrange(lines, room)), ['abcde(7)', 'abc(2)(7)', '(2)c(2)(7)']);
  assert.equal(arrange(lines, 0, { opened: ['changed'], selected: 'Deployment/shop/g' }), '(2)c(2)de(7)g');
  assert.equal(arrange(buildLines('abc', { rules: ['requires ssd'] }), 0), 'abc');
});

test('no two lines have the same name', () => {
  const keys = ['Job/a/web', 'Job/b/web', 'CronJob/b/web', 'ReplicaSet/b/web-1', 'Job/b/db'];
  const names = nameLines(keys.map((key) => ({ key, label: key.endsWith('db') ? 'db' : 'web' })));
  const texts = [...names.values()].map(({ namespace, text }) => `${namespace}/${text}`);
  assert.deepEqual(texts, ['a/web', 'b/web (Job)', 'b/web (CronJob)', 'b/web-1', 'b/db']);
  assert.equal(
    describeCounts({ workloads: 2400, bare_pods: 1, omitted: 401 }),
    '2,400 workloads, 1 bare pod (401 not listed)',
  );
});

test('a selected line that comes later asks for its pod', () => {
  const ui = { selected: 'workload:Deployment/shop/a' };
  const frame = { cluster: { seq: 1 }, table: { lines: [buildLine('a', { pod: 'shop/a-1' })] } };
  const early = initial({ ...frame, table: { lines: [] } }, ui);
  assert.equal(reduce(early, { type: 'frame', frame }).ui.selectedPod, 'shop/a-1');
});

test('a selected line keeps asking for the pod that it had', () => {
  const buildFrame = (seq, pod) => ({ cluster: { seq }, table: { lines: [buildLine('a', { pod })] } });
  const selected = reduce(initial(buildFrame(1, 'shop/a-1')), {
    type: 'ui',
    ui: { selected: 'workload:Deployment/shop/a' },
  });
  assert.equal(reduce(selected, { type: 'frame', frame: buildFrame(2, 'shop/a-2') }).ui.selectedPod, 'shop/a-1');
  assert.equal(reduce(selected, { type: 'ui', ui: { selected: '' } }).ui.selectedPod, '');
});

test('a queue says only what holds for all its pods', () => {
  const context = { lane: 'unschedulable', nowUs: 0 };
  const cards = [{ reason: 'cpu', attempts: 1, flush_us: 1e6 }, { reason: 'memory', attempts: 1, flush_us: 2e6 }];
  assert.deepEqual(describePods(cards, 2, context), ['tried 1×, retry in ≤ 2s']);
  assert.deepEqual(describePods(cards, 3, context), []);
});
