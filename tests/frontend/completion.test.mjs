import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listCompletions } from '../../static/js/admin/completion.js';

const LABELS = [['example.com/zone', '', [['east', ''], ['west', '']]], ['pool', '', [['web', '']]]];
const complete = (...input) => listCompletions(LABELS, ...input).map(({ text }) => text);

test('a label field completes the key or value that is being typed', () => {
  assert.deepEqual(complete('key', 'zone'), ['example.com/zone']);
  assert.deepEqual(complete('value', 'east', 'example.com/zone'), ['east', 'west']);
  assert.deepEqual(complete('value', '', 'unknown'), []);
  assert.deepEqual(complete('selector', 'pool=web, zo'), ['pool=web, example.com/zone=']);
  assert.deepEqual(complete('selector', 'pool!='), ['pool!=web']);
  assert.deepEqual(complete('selector', 'example.com/zone in (east,w'), ['example.com/zone in (east,west']);
  assert.deepEqual(complete('subset', 'example.com/zone=east,w'), ['example.com/zone=east,west']);
});
