// The waits before a page opens its websocket again.
import test from 'node:test';
import assert from 'node:assert/strict';
import { FrameSocket } from '../../static/js/board/frames/frame-socket.js';

test('waits grow until a socket has lasted', (context) => {
  context.mock.timers.enable({ apis: ['setInterval'] });
  const handlers = {};
  const waits = [];
  let now = 0;
  globalThis.location = { origin: 'http://localhost' };
  globalThis.WebSocket = class {
    addEventListener(name, handler) {
      handlers[name] = handler;
    }
  };
  context.mock.method(Date, 'now', () => now);
  context.mock.method(Math, 'random', () => 1);
  context.mock.method(globalThis, 'setTimeout', (_, wait) => void waits.push(wait));
  const socket = new FrameSocket('/c/demo/', { handleOpen() {}, handleLoss() {} });
  for (const lifeMs of [100, 100, 100, null, 60_000, 100]) {
    socket.connect();
    if (lifeMs) handlers.message({ data: '{"type": "hello"}' });
    now += lifeMs ?? 60_000;
    handlers.close({ code: 1006 });
  }
  assert.deepEqual(waits, [500, 1000, 2000, 4000, 500, 1000]);
});
