// @ts-check
// Says which pods are Terminating or will be evicted for a NoExecute taint, and when on the virtual clock.
import { h, icon } from '../dom.js';
import { SECOND, age, count, plural } from '../format.js';
import { morph } from '../morph.js';

/** @typedef {{pod: string, node: string, due_us: number | null}} LeavingPod */
/** @typedef {{count: number, pods: LeavingPod[]}} Leaving */

class LeavingPods extends HTMLElement {
  /** @param {{cluster: {now_us: number, terminating: Leaving, tolerating: Leaving}}} state */
  update({ cluster: { now_us: now, terminating, tolerating } }) {
    const parts = [
      ...describeGroup(terminating, plural(terminating.count, 'pod is Terminating', 'pods are Terminating'), 'stops', now),
      ...describeGroup(tolerating, `A NoExecute taint will evict ${plural(tolerating.count, 'pod')}`, 'is evicted', now),
    ];
    this.toggleAttribute('hidden', !parts.length);
    if (parts.length) morph(this, h('div', { class: 'banner' }, icon('out'), h('p', {}, parts)));
  }
}

/** @param {Leaving} group @param {string} heading @param {string} verb @param {number} nowUs */
function describeGroup(group, heading, verb, nowUs) {
  if (!group.count) return [];
  const more = group.count - group.pods.length;
  const pods = group.pods.flatMap((pod) => describePod(pod, verb, nowUs));
  return [h('b', {}, heading), '.', ...pods, more ? ` And ${count(more)} more. ` : ' '];
}

/** @param {LeavingPod} leaving @param {string} verb @param {number} nowUs */
function describePod({ pod, node, due_us: due }, verb, nowUs) {
  const fate = due === null ? 'stays while that node is unreachable' : `${verb} in ${age(Math.ceil((due - nowUs) / SECOND) * SECOND)}`;
  return [' ', h('code', {}, pod), ' on ', h('code', {}, node), ` ${fate}.`];
}

customElements.define('leaving-pods', LeavingPods);
