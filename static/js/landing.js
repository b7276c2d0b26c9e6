// @ts-check
// What a finished cycle did to a node, and scrolling that node into view.
import { splitKey } from './format.js';

/** @typedef {{cycle: number, node: string, victims: string[]}} Eviction */
/** @typedef {{number: number, pod: string, outcome: string, winner: string, evictions?: Eviction[]}} Cycle */

/** The preemption that this very cycle made. @param {Cycle | null} cycle */
export const findEviction = (cycle) => (cycle?.outcome === 'unschedulable' ? cycle.evictions?.find((eviction) => eviction.cycle === cycle.number) : undefined);

/** The pod that came to a node, or the victims that must leave it. @param {Cycle | null} cycle */
export function findLanding(cycle) {
  if (cycle?.outcome === 'bound') return { node: cycle.winner, state: 'lead', names: [splitKey(cycle.pod)[1]], title: `received ${cycle.pod}` };
  const eviction = findEviction(cycle);
  if (!eviction) return null;
  const { node, victims } = eviction;
  return { node, state: 'preempt', names: victims.map((key) => splitKey(key)[1]), title: `${cycle?.pod} evicts ${victims.join(', ')}` };
}

/** Scroll the pane, and never the page. A zone gets its height only once it is in view, so look again. @param {HTMLElement} pane */
export function revealLanding(pane, tries = 3) {
  const label = pane.querySelector('.node-landing');
  if (!label?.parentElement || !tries) return;
  const [tile, view] = [label.parentElement.getBoundingClientRect(), pane.getBoundingClientRect()];
  if (tile.top < view.top || tile.bottom > view.bottom) pane.scrollTop += (tile.top + tile.bottom - view.top - view.bottom) / 2;
  requestAnimationFrame(() => revealLanding(pane, tries - 1));
}
