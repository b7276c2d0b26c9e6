// Who is painted when.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { paintOn } from '../../static/js/paint.js';

function board(pending) {
  let [seen, asked] = [[], null];
  globalThis.requestAnimationFrame = (call) => (asked = call);
  globalThis.cancelAnimationFrame = () => (asked = null);
  class Lanes {
    static aside = true;

    *parts() {
      seen.push('first cards');
      yield true;
      seen.push('other cards');
    }
  }
  const store = Object.assign(new EventTarget(), { state: { command: { pending, seq: 0 }, cluster: { seq: 5 } } });
  paintOn(store, [new Lanes(), { update: () => seen.push('matrix') }]);
  store.addEventListener('painted', () => seen.push('painted'));
  const during = (call) => {
    seen = [];
    call();
    return seen;
  };
  return {
    tell: (type) => during(() => store.dispatchEvent(Object.assign(new Event('change'), { detail: { type } }))),
    frame: () => pause(5, during(asked)), // with what follows it at once
  };
}

performance.now = () => 0; // no frame runs out of time

test('the answer to a step is painted at once, and has a frame before what stands aside', async () => {
  const { tell, frame } = board('step');
  assert.deepEqual(tell('news'), ['matrix']);
  assert.deepEqual(await frame(), []);
  assert.deepEqual(await frame(), ['first cards', 'other cards', 'painted']);
});

test('news that nobody asked for is spread over frames', async () => {
  const { tell, frame } = board('');
  assert.deepEqual(tell('news'), []);
  assert.deepEqual(await frame(), ['matrix', 'first cards']);
  assert.deepEqual(await frame(), ['other cards', 'painted']);
});

test('what a person does meanwhile has all painted anew in one frame', async () => {
  const { tell, frame } = board('');
  tell('news');
  await frame();
  tell('ui');
  assert.deepEqual(await frame(), ['matrix', 'first cards', 'other cards', 'painted']);
});
