// What the tour of the board shows. `at`: where each step stands, best first; a step of which nothing is on screen is left out.
// `place`: the queue in which the step shows the pod of the first lesson.
import { byKeys } from './keyboard.js';

const TOP_BAR = 64; // px; what stands in it is spoken of from below, so that the bar stays in sight

export const STEPS = [
  {
    title: 'The board',
    text: 'The board shows the scheduling queues, the current cycle and the nodes.',
    at: ['#queues', '.board-tabs', 'folded-pane'],
  },
  {
    title: 'ActiveQ',
    text: 'Follow an example pod; your cluster does not change. New pods wait in ActiveQ, highest priority first.',
    at: ['#queues [data-lane="active"]', '.board-tabs', 'folded-pane'],
    place: 'active',
  },
  {
    title: 'Unschedulable',
    text: 'No node has room, so the pod is set aside until a cluster event could help it.',
    at: ['#queues [data-lane="unschedulable"]', '.board-tabs', 'folded-pane'],
    place: 'unschedulable',
  },
  {
    title: 'BackoffQ',
    text: 'A node is added, but the pod first waits out the backoff from its failure: 8 s here, 1 s by default. An idle scheduler may retry it sooner.',
    at: ['#queues [data-lane="backoff"]', '.board-tabs', 'folded-pane'],
    place: 'backoff',
  },
  {
    title: 'Step through a cycle',
    text: byKeys(
      'Press S to run one cycle, or ⇧S to run one phase. Space runs or pauses the simulation.',
      'These buttons run one phase or one cycle. The last one runs or pauses the simulation.',
    ),
    guest: 'Log in to step or run.',
    at: ['run-controls [data-command="step"]'],
  },
  {
    title: 'Inspect a score',
    text: `Rows are nodes and columns are plugins. ${byKeys('Click a score, or press M and Enter,', 'Tap a score')} to see how it was calculated. Map and reduce shows the tasks that compute the scores.`,
    without: {
      at: '.cyc-say, #cycle',
      title: 'Cycle results',
      text: 'Each cycle shows its result, the rejected nodes and a table of scores. Select a score to see its calculation.',
    },
    at: ['.matrix-win', 'score-matrix .cell-open', '.cyc-say', '#cycle'],
  },
  {
    title: 'Diagnose a pod',
    text: 'Each pod’s page explains why it is Pending or how its node was selected, with the scheduler’s message and suggested fixes.',
    at: ['[data-lane="unschedulable"] a.pod-card', '.cyc-say a', 'a.pod-card', '.rail a[href*="/pods/"]', '.board-tabs [data-tab="queues"]'],
  },
  {
    title: 'Queues and UnitedDeployments',
    text: 'The Queue page shows each queue and the events that triggered retries. The UnitedDeployments page shows how OpenKruise allocates replicas to subsets, and previews the next reconcile.',
    at: ['.rail a[href*="/queue/"]', '.topbar summary[aria-label="Pages"]'],
  },
  {
    title: 'History, undo and branches',
    text: byKeys(
      'Drag the timeline to view any event, and press End to return. Z undoes the last action. ⇧B creates a branch from the event shown.',
      'Tap the timeline to view an earlier event. Use the Time page to undo an action or create a branch.',
    ),
    at: ['event-timeline'],
  },
];

// {title, text} of a step at the place where it stands.
export const wordsOf = (step, element) => (step.without && element.matches(step.without.at) ? step.without : step);

// The steps of which something is seen: [{step, element}]. `find(selector)` gives an element on screen, or null.
export function present(find, steps = STEPS) {
  return steps.flatMap((step) => {
    const element = step.at.map(find).find(Boolean);
    return element ? [{ step, element }] : [];
  });
}

// Where a box of `size` {width, height} stands beside `rect` in a window of `room` {width, height}: {x, y}, px. Never over what
// it speaks of while there is room at any side of it.
export function beside(rect, size, room, gap = 12) {
  const within = (value, most) => Math.max(gap, Math.min(value, most - gap));
  const x = within(rect.left, room.width - size.width);
  const top = Math.max(rect.top, rect.bottom - size.height - gap); // low beside a pane: its neighbour's headline stays in sight
  const y = within(top, room.height - size.height);
  const below = [rect.bottom + gap + size.height + gap <= room.height, { x, y: rect.bottom + gap }];
  const places = [
    ...(rect.bottom <= TOP_BAR ? [below] : []),
    [rect.right + gap + size.width + gap <= room.width, { x: rect.right + gap, y }],
    below,
    [rect.left - gap - size.width >= gap, { x: rect.left - gap - size.width, y }],
    [rect.top - gap - size.height >= gap, { x, y: rect.top - gap - size.height }],
  ];
  // What fills the window is spoken of from its lower right corner.
  const corner = { x: within(rect.right - size.width - gap, room.width - size.width), y: within(rect.bottom - size.height - gap, room.height - size.height) };
  return places.find(([fits]) => fits)?.[1] ?? corner;
}
