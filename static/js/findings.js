// @ts-check
// A large cluster is diagnosed after its page has loaded, and only once the user stops stepping.
import { sendRequest } from './http.js';
import { IN_BACKGROUND } from './swap.js';

const PAUSE_MS = 1000;

/** @param {() => unknown} refresh loads the page again, and dispatches `swapped` */
export function awaitFindings(refresh) {
  let timer = 0;
  const diagnose = async () => {
    const url = document.querySelector('[data-diagnoses]')?.getAttribute('data-diagnoses');
    const response = url ? await sendRequest(url, IN_BACKGROUND).catch(() => null) : null;
    if (response?.ok) refresh();
  };
  const postpone = () => {
    clearTimeout(timer);
    timer = setTimeout(diagnose, PAUSE_MS);
  };
  document.addEventListener('swapped', postpone);
  diagnose();
}
