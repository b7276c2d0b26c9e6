// The page of one import: asks how far it is until it has ended, then shows the server's account of it.
import { startCopying } from '../copy.js';
import { age, SECOND } from '../format.js';
import { morphInert } from '../morph.js';
import { followJob, NO_ANSWER } from '../polling.js';

const FIRST_MS = 80;
const EVERY_MS = 500;
const steps = document.querySelector('.steps[data-state-url]');

startCopying();
if (steps) followJob(steps.dataset.stateUrl, { firstMs: FIRST_MS, everyMs: EVERY_MS }, showProgress);

function showProgress(progress) {
  if (progress?.ended) return true;
  if (progress) morphInert(steps, ...new DOMParser().parseFromString(progress.html, 'text/html').body.children);
  const text = progress ? progress.waits || `Running for ${age(progress.seconds * SECOND)}` : NO_ANSWER;
  document.querySelector('[data-elapsed]').textContent = text;
}
