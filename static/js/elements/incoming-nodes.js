// @ts-check
// Says which nodes an autoscaler has asked for, and when each arrives on the virtual clock.
import { h, icon } from '../dom.js';
import { age, count, plural, SECOND } from '../format.js';
import { morph } from '../morph.js';

/** @typedef {{name: string, machine: string, due_us: number, has_joined: boolean}} IncomingNode */

class IncomingNodes extends HTMLElement {
  /** @param {{cluster: {now_us: number, incoming: {count: number, nodes: IncomingNode[]}}}} state */
  update({ cluster: { now_us: now, incoming } }) {
    this.toggleAttribute('hidden', !incoming.count);
    if (!incoming.count) return;
    const more = incoming.count - incoming.nodes.length;
    const heading = h('b', {}, plural(incoming.count, 'node is on its way', 'nodes are on their way'));
    const nodes = incoming.nodes.flatMap((node) => describeNode(node, now));
    morph(
      this,
      h(
        'div',
        { class: 'banner' },
        icon('node'),
        h('p', {}, heading, '.', nodes, more ? ` And ${count(more)} more.` : ''),
      ),
    );
  }
}

/** @param {IncomingNode} node @param {number} nowUs */
function describeNode({ name, machine, due_us: due, has_joined: hasJoined }, nowUs) {
  const left = age(Math.ceil((due - nowUs) / SECOND) * SECOND);
  return [' ', h('code', {}, name), `${machine && ` (${machine})`} ${hasJoined ? 'takes pods' : 'joins'} in ${left}.`];
}

customElements.define('incoming-nodes', IncomingNodes);
