// @ts-check
// The flow from a UnitedDeployment's replicas to its pods: selecting a workload, and the arrow keys.
import { tell } from './keys.js';
import { setQuery } from './query.js';

const sheet = /** @type {HTMLElement} */ (document.querySelector('[data-flow]'));
const MOVES = /** @type {Record<string, number[]>} */ ({
  ArrowUp: [-1, 0],
  ArrowDown: [1, 0],
  ArrowLeft: [0, -1],
  ArrowRight: [0, 1],
});

const listLanes = () =>
  [...sheet.querySelectorAll('.ud-lanes > li')].map((
    lane,
  ) => /** @type {HTMLElement[]} */ ([...lane.querySelectorAll('a.ud-box')])).filter((links) => links.length);
const findSelected = () => listLanes().flat().find((link) => link.hasAttribute('aria-current'));

/** Make the flow one Tab stop. Call it after the flow was rendered. */
export function restoreFlow() {
  const links = listLanes().flat();
  const stop = links.find((link) => link === document.activeElement) ?? findSelected() ?? links[0];
  for (const link of links) link.tabIndex = link === stop ? 0 : -1;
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
  const close = () => {
    findSelected()?.focus();
    setQuery({ subset: null });
    refresh();
  };
  document.addEventListener('click', async (event) => {
    const subset = /** @type {Element} */ (event.target).closest('[data-subset]')?.getAttribute('data-subset');
    if (subset === undefined || event.ctrlKey || event.metaKey) return;
    event.preventDefault();
    if (!subset) return close();
    setQuery({ subset });
    await refresh();
    if (event.detail === 0) (document.getElementById('u-diff') ?? document.getElementById('u-close'))?.focus(); // selected with Enter
    else document.getElementById('u-generated')?.scrollIntoView({ block: 'nearest' });
  });
  sheet.addEventListener('keydown', moveFocus);
  document.getElementById('u-generated')?.addEventListener('keydown', (event) => event.key === 'Escape' && close());
  tell('↑ ↓ ← →', 'move among workloads and nodes');
  tell('Enter', "open a subset's workload");
  tell('Esc', 'close it');
  restoreFlow();
}
