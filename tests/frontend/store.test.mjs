import { test } from 'node:test';
import assert from 'node:assert/strict';
import { Store, initial, reduce } from '../../static/js/store.js';
import { applyChanges } from '../../static/js/board/frames/frame-changes.js';
import { board, openCycle } from './fixture.mjs';

const start = (change = {}) => ({ ...initial(board()), ...change });
const tell = (state, parts, by = 1, patches = {}) => {
  const cluster = { ...state.cluster, seq: state.cluster.seq + by };
  return reduce(state, { type: 'frame', frame: applyChanges(state, { base: 'a', parts: { cluster, ...parts }, patches }) });
};

test('a frame replaces its parts, and the others stay the same objects', () => {
  const state = start({ picture: { nodes: [['a'], ['b']] } });
  const next = tell(state, { lanes: [] }, 1, { picture: { parts: {}, patches: { nodes: [[1, 2], { new: ['c'] }] } } });
  assert.deepEqual([next.lanes, next.picture.nodes], [[], [['b'], ['c']]]);
  assert.equal(next.cycle, state.cycle);
});

test('further cards of a lane last until the next event', () => {
  const state = start({ extra: { active: [{ key: 'a/b' }] } });
  const same = tell(state, { lanes: structuredClone(state.lanes) }, 0);
  assert.equal(same.extra, state.extra);
  assert.equal(same.lanes, state.lanes);
  assert.deepEqual(tell(state, {}).extra, {});
});

const progress = (more) => ({
  type: 'progress',
  cycle: 9,
  phase: 'Map',
  phases: [{ name: 'Map', state: 'run', ms: null, note: '1 of 2' }],
  algorithms: [
    { name: 'Taint', state: 'mapping', worker: '' },
    { name: 'Fit', state: 'mapping', worker: '' },
  ],
  cells: [],
  tasks: [],
  ...more,
});

test('a map range fills its rows, matched by the name of the algorithm', () => {
  const state = start({ cycle: openCycle() });
  const next = reduce(state, {
    type: 'progress',
    progress: progress({
      cells: [
        {
          rows: [1, 3],
          raw: [
            [5, 6],
            [70, 80],
          ],
        },
      ],
    }),
  });
  assert.deepEqual(next.cycle.rows.raw, [[null, 70, 80], null, [null, 5, 6]]);
  assert.equal(next.cycle.algorithms[2].state, 'mapping');
  assert.equal(next.cycle.algorithms[1].state, 'skip');
  assert.deepEqual(
    next.cycle.phases.map((phase) => phase.state),
    ['done', 'run', 'idle'],
  );
});

test('another frame of the open cycle does not empty the rows that have arrived', () => {
  const told = (state, cells) => reduce(state, { type: 'progress', progress: progress({ cells }) });
  const before = start({ cycle: openCycle() });
  const filled = told(told(before, [{ rows: [0, 1], raw: [[5], [6]] }]), [{ rows: [2, 3], raw: [[7], [8]] }]);
  assert.deepEqual(filled.cycle.rows.raw[2], [5, null, 7]);
  const popped = tell(filled, { cycle: openCycle() }, 0);
  assert.equal(popped.cycle, filled.cycle);
  const finished = { ...openCycle(), outcome: 'bound' };
  assert.equal(tell(popped, { cycle: finished }).cycle, finished);
});

test('a reduce fills its column', () => {
  const state = start({ cycle: openCycle() });
  const next = reduce(state, {
    type: 'progress',
    progress: progress({ cells: [{ algorithm: 0, normalized: [100, 50, 0] }] }),
  });
  assert.deepEqual(next.cycle.rows.normalized, [null, null, [100, 50, 0]]);
});

test('progress of another cycle than the frame’s is ignored', () => {
  const state = start({ cycle: { ...openCycle(), number: 10 } });
  assert.equal(reduce(state, { type: 'progress', progress: progress({}) }), state);
  const ahead = reduce(state, { type: 'progress', progress: progress({ cycle: 11 }) });
  assert.equal(ahead, state);
});

test('the store tells of changes, and only of changes', () => {
  const store = new Store(start());
  let told = 0;
  store.addEventListener('change', () => {
    told += 1;
  });
  store.dispatch({ type: 'ui', ui: { layer: 'raw' } });
  store.dispatch({ type: 'progress', progress: progress({ cycle: 99 }) });
  assert.equal(told, 1);
  assert.equal(store.state.ui.layer, 'raw');
});
