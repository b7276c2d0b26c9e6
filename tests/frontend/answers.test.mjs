// The answer about a picked pod in words.
import test from 'node:test';
import assert from 'node:assert/strict';
import { answerWords } from '../../static/js/answers.js';

const answers = { pod: 'a/b', feasible: 1, node_count: 2, error: '', because: '' };

test('the answer is a sentence, with the cause where no node fits', () => {
  assert.equal(answerWords(answers), 'would fit on 1 of 2 nodes now');
  assert.equal(answerWords({ ...answers, feasible: 0, because: 'It needs **9 cpu**.' }), 'would fit on none of 2 nodes now. It needs **9 cpu**');
  assert.equal(answerWords({ ...answers, diagnosis: '`a/b` stays Pending.' }), 'would fit on 1 of 2 nodes now. `a/b` stays Pending');
  assert.match(answerWords({ ...answers, error: 'it broke' }), /it broke/);
});
