// @ts-check
// The page of a result: follows its job until that ends, and highlights the pods of a chosen workload.
import { startCopying } from '../copy.js';
import '../elements/result-rows.js';
import { plural } from '../format.js';
import { followJob, NO_ANSWER } from '../polling.js';

const PACE = { firstMs: 100, everyMs: 1000 };

/** Return whether the job has ended. @param {HTMLElement} panel @param {any} progress null without an answer */
function showProgress(panel, progress) {
  if (progress?.finished) return true;
  const [bar, status, stage] = ['progress', '[role="status"]', '[data-stage]'].map((selector) =>
    panel.querySelector(selector)
  );
  if (stage) stage.textContent = progress?.stage ?? NO_ANSWER;
  if (progress?.done && bar && status) {
    Object.assign(bar, { max: progress.total, value: progress.done });
    const text = `${progress.done} of ${plural(progress.total, 'task')} done`;
    if (status.textContent !== text) status.textContent = text;
  }
  return false;
}

/**
 * Highlight a chip's pods and nodes in the picture, or nothing if it was pressed already.
 * @param {HTMLElement} chip
 */
function toggleHighlight(chip) {
  const isOn = chip.ariaPressed !== 'true';
  for (const other of chips) other.ariaPressed = String(isOn && other === chip);
  drawHighlight(chip);
}

/** @param {HTMLElement} chip */
function drawHighlight(chip) {
  const isOn = chip.ariaPressed === 'true';
  const { highlights = '', nodes = '' } = chip.dataset;
  const hosts = JSON.parse(document.getElementById('workload-hosts')?.textContent ?? '{}');
  const named = new Set([...nodes.split(' '), ...(hosts[highlights] ?? [])]);
  let matches = 0;
  for (const node of document.querySelectorAll('.page-picture [data-node]')) {
    const name = node.getAttribute('data-node') ?? '';
    const isHost = named.has(name) || node.matches(`[data-workloads~="${CSS.escape(highlights)}"]`);
    let isMatch = isOn && (highlights === `Node//${name}` || isHost);
    for (const brick of node.querySelectorAll('[data-workload]')) {
      const isOwn = brick.matches(`[data-workload~="${CSS.escape(highlights)}"]`);
      if (brick.toggleAttribute('data-highlighted', isOn && isOwn)) isMatch = true;
    }
    if (node.toggleAttribute('data-highlighted', isMatch)) matches += 1;
  }
  document.querySelector('.wall')?.toggleAttribute('data-highlighting', matches > 0);
  const status = document.querySelector('[data-highlight-status]');
  if (status) {
    status.textContent = isOn
      ? `${(chip.querySelector('.vh') ?? chip.firstChild)?.textContent?.trim()}: ${
        matches ? `${plural(matches, 'node')} highlighted` : 'nothing to highlight in this picture'
      }`
      : '';
  }
}

const chips = /** @type {NodeListOf<HTMLElement>} */ (document.querySelectorAll('[data-highlights]'));
for (const chip of chips) chip.addEventListener('click', () => toggleHighlight(chip));
document.querySelector('result-rows')?.addEventListener('redrawn', () => {
  const pressed = [...chips].find((chip) => chip.ariaPressed === 'true');
  if (pressed) drawHighlight(pressed);
});
startCopying();

const panel = document.querySelector('[data-progress]');
if (panel instanceof HTMLElement) {
  followJob(panel.dataset.progress ?? '', PACE, (progress) => showProgress(panel, progress));
}
