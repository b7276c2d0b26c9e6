// The only state of a page: a reducer and an EventTarget. Nothing else keeps what the server said.
import { enterFrame } from './board/frames/frame-state.js';
import { findExplainedPod } from './board/table/lines.js';
import { progress } from './progress.js';

export class Store extends EventTarget {
  constructor(state) {
    super();
    this.state = state;
  }

  dispatch(action) {
    const next = reduce(this.state, action);
    if (next === this.state) return;
    this.state = next;
    this.dispatchEvent(new CustomEvent('change', { detail: action }));
  }
}

export function initial({ queues, ...server }, ui = {}) {
  return {
    ...server,
    ...queues,
    extra: {}, // further cards of a lane, by lane
    link: { state: 'connecting', since: 0 },
    command: { pending: '', next: '', error: '', seq: 0 }, // next: asked for last, and waits; seq: of the last one's answer
    progress: null,
    ui: {
      filter: '',
      find: '',
      selectedSeq: server.cluster?.seq, // the event at which the selection was made
      selectedPod: findExplainedPod(server.table, ui.selected ?? ''), // as of that event, so that a step keeps the view
      ...ui,
    },
  };
}

function pinSelection({ cluster, table, ui }, { selected }) {
  if (selected === undefined) return null;
  if (selected.startsWith('node:') && ui.selectedPod) return null; // the node is compared in that pod's cycle
  return { ...(selected && { selectedSeq: cluster.seq }), selectedPod: findExplainedPod(table, selected) };
}

// The line of a selected workload, which names its waiting pod, may come after the selection.
function pinLatePod(before, state) {
  const { selected = '', selectedPod, selectedSeq } = state.ui;
  if (selectedPod || selectedSeq !== state.cluster.seq || findExplainedPod(before.table, selected)) return state;
  const pod = findExplainedPod(state.table, selected);
  return pod ? { ...state, ui: { ...state.ui, selectedPod: pod } } : state;
}

export function reduce(state, action) {
  switch (action.type) {
    case 'frame':
      return pinLatePod(state, enterFrame(state, action.frame));
    case 'progress':
      return progress(state, action.progress);
    case 'link':
      return { ...state, link: { ...state.link, ...action.link } };
    case 'tick': // time that passes between frames; the next frame says what it really is
      return { ...state, cluster: { ...state.cluster, now_us: Math.max(state.cluster.now_us, action.now_us) } };
    case 'command':
      return { ...state, command: { ...state.command, ...('error' in action.command && { isUnanswered: false }), ...action.command } };
    case 'more':
      return {
        ...state,
        extra: { ...state.extra, [action.lane]: [...(state.extra[action.lane] ?? []), ...action.cards] },
      };
    case 'part': // of a page's own: figures that it fetches by itself
      return { ...state, ...action.part };
    case 'ui':
      return { ...state, ui: { ...state.ui, ...action.ui, ...pinSelection(state, action.ui) } };
    default:
      throw new Error(`unknown action ${action.type}`);
  }
}
