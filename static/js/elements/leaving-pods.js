// @ts-check
// Says which pods will be evicted for a NoExecute taint, and when on the virtual clock.
import { h, icon } from '../dom.js';
import { age, plural, SECOND } from '../format.js';
import { morph } from '../morph.js';

/** @typedef {{pod: string, node: string, due_us: number}} LeavingPod */

class LeavingPods extends HTMLElement {
  /** @param {{cluster: {now_us: number, tolerating: {count: number, pods: LeavingPod[]}}}} state */
  update({ cluster: { now_us: now, tolerating } }) {
    this.toggleAttribute('hidden', !tolerating.count);
    if (!tolerating.count) return;
    const more = tolerating.count - tolerating.pods.length;
    const heading = h('b', {}, `A NoExecute taint will evict ${plural(tolerating.count, 'pod')}`);
    const pods = more ? [] : tolerating.pods.flatMap((pod) => describePod(pod, now));
    const first = more ? `, the first in ${formatWait(tolerating.pods[0], now)}.` : '.';
    morph(this, h('div', { class: 'banner' }, icon('out'), h('p', {}, heading, first, pods)));
  }
}

/** @param {LeavingPod} leaving @param {number} nowUs */
const formatWait = ({ due_us: due }, nowUs) => age(Math.ceil((due - nowUs) / SECOND) * SECOND);

/** @param {LeavingPod} leaving @param {number} nowUs */
const describePod = (
  leaving,
  nowUs,
) => [
  ' ',
  h('code', {}, leaving.pod),
  ' on ',
  h('code', {}, leaving.node),
  ` is evicted in ${formatWait(leaving, nowUs)}.`,
];

customElements.define('leaving-pods', LeavingPods);
