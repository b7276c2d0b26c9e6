// @ts-check
// The page of a what-if result: follows the job until it ends, then draws the charts.
import { drawWhole, token } from '../charts/plot.js';
import { buildBars, buildHeatmap } from '../charts/what-if.js';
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

/** @param {{allocation: import('../charts/what-if.js').Bars[], heatmap: import('../charts/what-if.js').Heatmap}} charts */
function drawCharts(charts) {
  for (const host of document.querySelectorAll('[data-bars], [data-heatmap]')) {
    const width = host.parentElement?.clientWidth ?? 0;
    const number = host.getAttribute('data-bars');
    const figure = number === null ? buildHeatmap(charts.heatmap, token, width) : buildBars(charts.allocation[Number(number)], token, width);
    drawWhole(host, figure);
  }
}

const panel = document.querySelector('[data-progress]');
if (panel instanceof HTMLElement) follow(panel, FIRST_MS);

const data = document.getElementById('what-if-charts');
if (data?.parentElement) {
  const charts = JSON.parse(data.textContent ?? '');
  let width = 0;
  new ResizeObserver(([{ contentRect }]) => {
    if (contentRect.width !== width) drawCharts(charts);
    width = contentRect.width;
  }).observe(data.parentElement);
  document.addEventListener('themechange', () => drawCharts(charts));
}
