// @ts-check
// Downloads a saved run, and shows how many of its steps have arrived.
import { h, setProps, setText } from '../dom.js';
import { plural } from '../format.js';
import { createIdleLimit, sendRequest } from '../http.js';

const STEP_MARK = 12; // a form feed, as in dashboard/saved_runs/document.py
const CUT_OFF = 'The file was not saved, because the server stopped sending it. Try again.';

const form = /** @type {HTMLFormElement} */ (document.getElementById('save-run'));
const button = /** @type {HTMLButtonElement} */ (form.querySelector('button'));
const bar = /** @type {HTMLProgressElement} */ (form.querySelector('progress'));
const result = /** @type {HTMLElement} */ (form.querySelector('[role=status]'));

/** @param {Response} response @param {() => void} noteProgress */
function readFile(response, noteProgress) {
  Object.assign(bar, { max: Number(response.headers.get('x-steps')), value: 0 });
  setText(result, `Saving ${plural(bar.max, 'step')}…`);
  const counter = new TransformStream({
    transform(/** @type {Uint8Array} */ piece, controller) {
      bar.value += piece.filter((byte) => byte === STEP_MARK).length;
      noteProgress();
      controller.enqueue(piece);
    },
  });
  return new Response(response.body?.pipeThrough(counter)).blob();
}

async function download() {
  const [query, limit] = [new URLSearchParams(/** @type {any} */ (new FormData(form))), createIdleLimit()];
  const response = await sendRequest(`${form.action}?${query}`, { signal: limit.signal });
  if (!response.headers.has('x-steps')) return form.submit(); // shows what is wrong
  for (const error of form.querySelectorAll('[role=alert]')) error.remove();
  for (const field of form.querySelectorAll('[aria-invalid]')) {
    setProps(field, { 'aria-invalid': null, 'aria-describedby': null });
  }
  const file = await readFile(response, limit.extend);
  if (!(await file.slice(-20).text()).includes('</html>')) return setText(result, CUT_OFF);
  const name = form.dataset.file;
  h('a', { href: URL.createObjectURL(file), download: name }).click();
  setText(result, `Saved ${name}, ${(file.size / 1e6).toFixed(1)} MB.`);
}

const isSubmitted = new URLSearchParams(location.search).has('title');
if (!isSubmitted) form.hide_answers.checked = document.documentElement.hasAttribute('data-hides-answers');

form.addEventListener('submit', async (event) => {
  event.preventDefault();
  if (!bar.hidden) return;
  bar.removeAttribute('value');
  [bar.hidden, button.ariaDisabled] = [false, 'true'];
  await download().catch(() => setText(result, CUT_OFF));
  [bar.hidden, button.ariaDisabled] = [true, null];
});
