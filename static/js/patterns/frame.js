// Specimens of the frame: transport, connection, clock.
import '../elements/run-controls.js';
import '../elements/connection-chip.js';
import '../elements/cluster-clock.js';

export function frameSections({ board }) {
  const writable = { ...board.cluster, can_write: true };
  const running = { ...writable, wanted: 'running', speed: 2, rate: 2 };
  const controls = (text, cluster, more = {}) => ({ text, tag: 'run-controls', still: true, state: { cluster, ...more } });
  const link = (text, state) => ({ text, tag: 'connection-chip', state: { link: { state, since: Date.now() - 4000 } } });
  return [
    {
      title: 'run-controls',
      note: 'disabled buttons give a reason',
      specimens: [
        controls('ready', writable),
        controls('running', running),
        controls('not logged in', board.cluster),
        controls('the past', { ...writable, can_write: false }, { past: true }),
      ],
    },
    {
      title: 'connection-chip',
      note: 'a lost connection',
      columns: 'narrow',
      specimens: ['reconnecting', 'behind'].map((state) => link(state, state)),
    },
    { title: 'cluster-clock', note: 'virtual time', columns: 'narrow', specimens: [{ text: 'event and time', tag: 'cluster-clock' }] },
  ];
}
