// @ts-check
// Starts the long run of an edit and shows its progress. A proxy may cut the request off, so only polling decides that it has ended.
import { fetchWithRetry } from '../retry.js';

const POLL_MS = 700;

const form = /** @type {HTMLFormElement} */ (document.getElementById('edit-run'));
const [bar, status, runButton] = ['progress', '[role=status]', '[name=run]'].map(
  (selector) => /** @type {HTMLElement} */ (form.querySelector(selector)),
);
let isLeaving = false;

/** @param {Promise<Response>} request */
const readJson = (request) => request.then((response) => (response.ok ? response.json() : null)).catch(() => null);

async function run() {
  [bar.hidden, runButton.hidden] = [false, true];
  const options = { method: 'POST', body: new FormData(form), headers: { accept: 'application/json' } };
  const answer = await readJson(fetchWithRetry(form.action, options));
  if (answer?.error === '' || isLeaving) return;
  [bar.hidden, runButton.hidden] = [true, false];
  status.textContent = answer?.error ?? 'Podium did not answer. The run may still finish.';
}

async function poll() {
  const answer = await readJson(fetch(form.dataset.progress ?? ''));
  if (isLeaving) return;
  if (answer?.ended) return location.reload();
  if (answer?.progress && !bar.hidden && status.textContent !== answer.progress) status.textContent = answer.progress;
  setTimeout(poll, POLL_MS);
}

form.addEventListener('submit', (event) => {
  isLeaving = event.submitter !== runButton;
  if (isLeaving) return;
  event.preventDefault();
  run();
});
run();
poll();
