// @ts-check
// The flow from a UnitedDeployment's replicas to its pods: selecting a subset, the arrow keys, and its table.
import { tell } from './keys.js';
import { setParameter } from './united-folds.js';

const sheet = /** @type {HTMLElement} */ (document.querySelector('[data-flow]'));
const MOVES = /** @type {Record<string, number[]>} */ ({ ArrowUp: [-1, 0], ArrowDown: [1, 0], ArrowLeft: [0, -1], ArrowRight: [0, 1] });

const listLanes = () => [...sheet.querySelectorAll('.ud-lanes > li')].map((lane) => [...lane.querySelectorAll('a')]);
const findSelected = () => listLanes().flat().find((link) => link.hasAttribute('aria-current'));

/** Make the flow one Tab stop, and show which view is on. Call it after the flow was rendered. */
export function restoreFlow() {
  const links = listLanes().flat();
  const stop = links.find((link) => link === document.activeElement) ?? findSelected();
  for (const link of links) link.tabIndex = link === stop ? 0 : -1;
  sheet.querySelector('[data-flow-view]')?.setAttribute('aria-pressed', String(sheet.dataset.flow === 'table'));
}

function toggleTable() {
  sheet.dataset.flow = sheet.dataset.flow === 'table' ? 'flow' : 'table';
  setParameter('view', sheet.dataset.flow === 'table' ? 'table' : null);
  restoreFlow();
}

/** @param {KeyboardEvent} event */
function moveFocus(event) {
  const lanes = listLanes();
  const row = lanes.findIndex((links) => links.some((link) => link === event.target));
  if (row < 0 || !MOVES[event.key] || event.altKey || event.ctrlKey || event.metaKey) return;
  event.preventDefault();
  const [down, right] = MOVES[event.key];
  const column = lanes[row].findIndex((link) => link === event.target) + right;
  const links = lanes[row + down] ?? lanes[row];
  links[Math.max(0, Math.min(column, links.length - 1))].focus();
  restoreFlow();
}

/** @param {() => Promise<void>} refresh */
export function startFlow(refresh) {
  document.addEventListener('click', async (event) => {
    const target = /** @type {Element} */ (event.target);
    if (target.closest('[data-flow-view]')) toggleTable();
    const subset = target.closest('[data-subset]')?.getAttribute('data-subset');
    if (!subset || event.ctrlKey || event.metaKey) return;
    event.preventDefault();
    setParameter('subset', subset);
    await refresh();
    document.getElementById('u-generated-fold')?.setAttribute('open', '');
    if (event.detail === 0) document.getElementById('u-diff')?.focus(); // selected with Enter
    else document.getElementById('h-generated')?.scrollIntoView({ block: 'nearest' });
  });
  sheet.addEventListener('keydown', moveFocus);
  document.getElementById('u-generated')?.addEventListener('keydown', (event) => {
    if (event.key !== 'Escape') return;
    event.preventDefault();
    findSelected()?.focus();
    restoreFlow();
  });
  tell('↑ ↓ ← →', 'move among subsets and nodes');
  tell('Enter', "open a subset's workload");
  tell('Esc', 'return to the subset');
  restoreFlow();
}
