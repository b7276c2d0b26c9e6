// @ts-check
// The card of a cycle's pod: what it asks for, and whom it preempted in earlier attempts.
import { h } from '../dom.js';
import { plural, splitKey } from '../format.js';

const MAX_VICTIMS = 3;

/**
 * @param {{number: number, pod: string, attempt: number, needs: {label: string, text: string}[],
 *   evictions?: {cycle: number, node: string, victims: string[]}[]}} cycle
 * @param {string} base
 */
export function drawCyclePod({ number, pod, attempt, needs: [requests, ...needs], evictions = [] }, base) {
  const labels = new Set(needs.map((need) => need.label));
  const lines = [...labels].map((label) =>
    h('li', {}, `${label} ${needs.filter((need) => need.label === label).map((need) => need.text).join('; ')} `)
  );
  for (const { cycle, node, victims } of evictions.filter((eviction) => eviction.cycle !== number)) {
    const names = victims.length > MAX_VICTIMS ? plural(victims.length, 'pod') : victims.join(', ');
    lines.push(h('li', {}, 'preempted ', h('a', { href: `${base}cycles/${cycle}/` }, `${names} on ${node}`)));
  }
  return [
    h('a', { class: 'cycle-pod-name', href: `${base}pods/${pod}/`, title: pod }, splitKey(pod)[1]),
    h('p', {}, requests.text),
    h('ul', {}, attempt > 1 && h('li', {}, `attempt ${attempt} `), lines),
  ];
}
