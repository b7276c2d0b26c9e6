// @ts-check
// The page of a what-if result: follows the job until it ends.
import { plural } from '../format.js';

const FIRST_MS = 150;
const EVERY_MS = 1000;

/**
 * @param {HTMLElement} panel
 * @param {number} wait milliseconds until the next request
 */
async function follow(panel, wait) {
  const response = await fetch(panel.dataset.progress ?? '').catch(() => null);
  const progress = response?.ok ? await response.json().catch(() => null) : null;
  if (progress?.finished || response?.status === 404) {
    location.reload();
    return;
  }
  const [bar, status, stage] = ['progress', '[role="status"]', '[data-stage]'].map((selector) => panel.querySelector(selector));
  if (stage) stage.textContent = progress?.stage ?? 'The server does not answer. Retrying…';
  if (progress?.done && bar && status) {
    Object.assign(bar, { max: progress.total, value: progress.done });
    const text = `${progress.done} of ${plural(progress.total, 'task')} done`;
    if (status.textContent !== text) status.textContent = text;
  }
  setTimeout(follow, wait, panel, Math.min(wait * 1.5, EVERY_MS));
}

const panel = document.querySelector('[data-progress]');
if (panel instanceof HTMLElement) follow(panel, FIRST_MS);
