// @ts-check
// Shows in the drawer's footer what an unsaved change to a workload would lead to.
import { postForm, serializeInput } from '../admin/requests.js';
import { h } from '../dom.js';

const PAUSE_MS = 700;
let timer = 0;
let running = Promise.resolve();

/** Simulate the form once the user pauses, one request at a time. @param {HTMLFormElement | null} form */
export function schedulePreview(form) {
  clearTimeout(timer);
  const line = form?.querySelector('[data-has-preview] [data-fit]');
  if (!form || !line) return;
  const input = serializeInput(form);
  const isCurrent = () => form.isConnected && serializeInput(form) === input;
  const load = async () => {
    if (!isCurrent()) return;
    line.textContent = 'Simulating…';
    // With `wait`, the request waits its turn among the server's simulations.
    const fit = await postForm(form, { _preview: '1' }, `${form.dataset.url}&wait=1`).then((response) =>
      response.json()
    ).catch(() => null);
    if (isCurrent()) {
      line.replaceChildren(
        ...fit?.text ? [h('b', { class: fit.is_warning ? 'no' : null }, fit.text), ' ', fit.note] : [],
      );
    }
  };
  line.replaceChildren();
  timer = setTimeout(() => (running = running.then(load)), PAUSE_MS);
}
