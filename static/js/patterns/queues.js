// Specimens of the queues: cards, lanes, the lanes in full, the diagram.
import { h } from '../dom.js';
import { patchCard, podCard } from '../elements/pod-card.js';
import '../elements/queue-lanes.js';
import '../elements/lane-table.js';
import '../elements/queue-diagram.js';
import '../elements/move-table.js';
import '../elements/incoming-nodes.js';
import '../elements/leaving-pods.js';

const SECOND = 1_000_000;
const CYCLE = 'Reduce, cycle 3';

export function queueSections(sample) {
  const { board } = sample;
  const first = (lane) => board.lanes.find((one) => one.name === lane).cards[0];
  const now = board.cluster.now_us;
  const backoff = { backoff_start_us: now - 2 * SECOND, release_us: now + 2 * SECOND, backoff: 'Attempt 3: 4s (1, 2, 4), released at 12.0s' };
  const card = (text, lane, one, arrived = false) => ({ text, make: () => cardOf(one, lane, now, arrived) });
  const empty = board.lanes.map((lane) => ({ ...lane, count: 0, cards: [] }));
  const leaving = { count: 1, pods: [{ pod: 'batch/report-1', node: 'node-004', due_us: now + 27 * SECOND }] };
  const incoming = { count: 1, nodes: [{ name: 'general-dpcg6', machine: 'demo.small, north-1a', due_us: now + 42 * SECOND, has_joined: false }] };
  return [
    {
      title: 'pod-card',
      note: 'name and status; hover or focus for details',
      wide: true,
      columns: 'three',
      specimens: [
        card('next', 'active', { ...first('active'), rank: 1 }),
        card('waiting', 'active', { ...first('active'), key: 'a-long-namespace/with-a-name-that-does-not-fit', rank: 12 }),
        card('in flight', 'in_flight', first('active')),
        card('just arrived', 'active', { ...first('active'), attempts: 2, why: 'NodeAdd, NodeResourcesFit', rank: 3 }, true),
        card('nominated', 'active', { ...first('active'), nominated_node: 'node-004', rank: 2 }),
        card('waits for a victim', 'unschedulable', { ...first('unschedulable'), nominated_node: 'node-004', waits_for: ['batch/report-1'] }),
        card('backoff', 'backoff', { ...first('backoff'), ...backoff }),
        card('unschedulable', 'unschedulable', first('unschedulable')),
        card('gated', 'gated', first('gated')),
      ],
    },
    {
      title: 'queue-lanes',
      note: 'in scheduling order',
      wide: true,
      columns: 'three',
      specimens: [
        { text: 'with pods', tag: 'queue-lanes', looks: 'pane' },
        { text: 'filtered', tag: 'queue-lanes', looks: 'pane', ui: { filter: 'job-5' } },
        { text: 'empty', tag: 'queue-lanes', looks: 'pane', state: { lanes: empty } },
      ],
    },
    {
      title: 'lane-table',
      note: 'full queue with expandable rows',
      wide: true,
      specimens: ['active', 'backoff', 'unschedulable', 'gated', 'in_flight'].map((lane) => ({
        text: lane.replace('_', ' '),
        tag: 'lane-table',
        props: { 'data-lane': lane, 'aria-label': `Queue ${lane}` },
      })),
    },
    {
      title: 'queue-diagram',
      note: 'pods in their queues, and the moves between them',
      wide: true,
      specimens: [{ text: 'with pods', tag: 'queue-diagram' }],
    },
    { title: 'move-table', note: 'moves by event and hint', wide: true, specimens: [{ text: 'with moves', tag: 'move-table' }] },
    { title: 'leaving-pods', note: 'grace periods and tolerations', specimens: [{ text: 'one of each', tag: 'leaving-pods', state: { cluster: { ...board.cluster, terminating: leaving, tolerating: leaving } } }] },
    { title: 'incoming-nodes', note: 'from an autoscaler', specimens: [{ text: 'one node', tag: 'incoming-nodes', state: { cluster: { ...board.cluster, incoming } } }] },
  ];
}

// A card stands in its lane: what it shows depends on that.
function cardOf(card, lane, nowUs, arrived) {
  const node = podCard('#');
  patchCard(node, card, { lane, nowUs, poppedSeq: arrived ? 0 : Infinity, cycle: CYCLE });
  return h('div', { 'data-lane': lane }, node);
}
