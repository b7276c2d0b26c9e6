// Specimens of the frame: transport, connection, clock, what a run waits for, the timeline.
import '../elements/run-controls.js';
import '../elements/run-note.js';
import '../elements/run-until.js';
import '../elements/run-wait.js';
import '../elements/connection-chip.js';
import '../elements/cluster-clock.js';
import '../elements/event-timeline.js';

export function frameSections({ board }) {
  const writable = { ...board.cluster, can_write: true };
  const running = { ...writable, wanted: 'running', speed: 2, rate: 2 };
  const idle = board.lanes.map((lane) => (lane.name === 'active' ? { ...lane, count: 0, cards: [] } : lane));
  const controls = (text, cluster, more = {}) => ({ text, tag: 'run-controls', still: true, state: { cluster, ...more } });
  const link = (text, state) => ({ text, tag: 'connection-chip', state: { link: { state, since: Date.now() - 4000 } } });
  const wait = { ...running, next_timer_us: board.cluster.now_us + 90_000_000 };
  const until = { ...running, until: [{ aim: 'shop/huge is scheduled', missing: '', at_us: null }, { aim: 'cycle 400', missing: '12 more', at_us: null }] };
  const past = { ...board.cluster, seq: board.marks.at(Math.floor(board.marks.length / 2)).seq };
  return [
    {
      title: 'run-controls',
      note: 'disabled buttons give a reason',
      specimens: [
        controls('ready', writable),
        controls('running', running),
        controls('in progress', writable, { command: { pending: 'step', error: '', note: '' } }),
        controls('not logged in', board.cluster),
        controls('the past', { ...writable, can_write: false }, { past: true }),
      ],
    },
    {
      title: 'run-note',
      note: 'dismissible errors and run results',
      specimens: [
        { text: 'error', tag: 'run-note', still: true, state: { command: { pending: '', error: 'Pause the simulation first', note: '' } } },
        { text: 'notice', tag: 'run-note', still: true, state: { command: { pending: '', error: '', note: 'Undone: the Pop of shop/web-0 (cycle 7).' } } },
      ],
    },
    {
      title: 'connection-chip',
      note: 'connection and simulation state',
      columns: 'narrow',
      specimens: ['connecting', 'live', 'reconnecting', 'behind', 'past'].map((state) => link(state, state)),
    },
    { title: 'cluster-clock', note: 'virtual time', columns: 'narrow', specimens: [{ text: 'event and time', tag: 'cluster-clock' }] },
    {
      title: 'run-wait, run-until',
      note: 'next timer and stop condition',
      specimens: [
        { text: 'idle', tag: 'run-wait', state: { cluster: wait, lanes: idle } },
        { text: 'idle, compact', tag: 'run-until', state: { cluster: wait, lanes: idle } },
        { text: 'stops at', tag: 'run-until', state: { cluster: until } },
      ],
    },
    {
      title: 'event-timeline',
      note: 'events in log order; use the arrow keys or drag',
      wide: true,
      still: true,
      specimens: [
        { text: 'Latest', tag: 'event-timeline', still: true },
        { text: 'in the past', tag: 'event-timeline', still: true, state: { cluster: past, past: true } },
        { text: 'page footer', tag: 'event-timeline', still: true, props: { 'data-size': 's' } },
      ],
    },
  ];
}
