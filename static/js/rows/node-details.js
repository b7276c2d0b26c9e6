// @ts-check
// What a row has no room to say about its node. Pages on which nothing can be selected show it in the rows' dock.
import { h } from '../dom.js';
import { describePod } from './pod-bar.js';

/** @param {import('./types.js').NodeRow} node */
export function buildNodeDetails({ name, facts, taints, bar, preemption }) {
  const about = [...facts, bar.usage, ...taints, preemption?.text].filter(Boolean);
  const pods = bar.pods.map((pod) =>
    h('li', { 'data-owner': pod.owner }, pod.key, ' ', h('small', {}, describePod(pod)))
  );
  return [h('p', {}, h('b', {}, name), ' ', about.join(' · ')), h('ul', { class: 'rows-pods' }, pods)];
}
