// @ts-check
import { test } from 'node:test';
import assert from 'node:assert/strict';
import { fitWindow, pinEntry, revealEntry } from '../../static/js/board/run_list/list-window.js';

const WIDTHS = [40, 40, 40, 40, 40, 40];

test('a window fills up in the other direction, and has its anchor even without room', () => {
  assert.deepEqual(fitWindow(WIDTHS, 130, 4, 1), [3, 5]);
  assert.deepEqual(fitWindow(WIDTHS, 130, 3, -1), [1, 3]);
  assert.deepEqual(fitWindow(WIDTHS, 10, 2, 1), [2, 2]);
});

test('the window moves only when the wanted entry leaves it', () => {
  assert.deepEqual([0, 1, 3, 4].map((wanted) => revealEntry(WIDTHS, 130, wanted, 1)), [[0, 2], [1, 3], [1, 3], [2, 4]]);
});

test('the edit stays beside a window that has left it, if both fit', () => {
  const pin = (room, pinned) => pinEntry(WIDTHS, room, pinned, (left) => fitWindow(WIDTHS, left, 5, -1));
  assert.deepEqual(pin(130, 0), { window: [4, 5], isPinned: true });
  assert.deepEqual(pin(130, 3), { window: [3, 5], isPinned: false });
  assert.deepEqual(pin(70, 0), { window: [5, 5], isPinned: false });
});
