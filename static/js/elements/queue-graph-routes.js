// The places of the graph of queues, and which way each kind of move runs between them. Pure.

const QUEUES = ['active', 'backoff', 'unschedulable', 'error_backoff'];
const ASIDE = ['gated', 'gone'];
const STEPS = ['backoff>active', 'unschedulable>backoff', 'unschedulable>error_backoff', 'new>gated', 'gated>gone'];
const LOOPS = ['error_backoff>active', 'unschedulable>active']; // the outer one first

// Lines that every cluster has are always drawn, faint until somebody went there; others appear with their first pod.
// Until then, each says when a pod takes it.
export const CAPTIONS = {
  'new>active': ['A new pod'],
  'active>in_flight': ['Pop', 'next in queue'],
  'in_flight>bound': ['Bind'],
  'in_flight>unschedulable': ['No node fits'],
  'in_flight>backoff': ['No node fits,', 'but an event came'],
  'in_flight>error_backoff': ['An error'],
  'backoff>active': ['The backoff expires'],
  'error_backoff>active': ['The backoff expires'],
  'backoff>in_flight': ['Early pop', 'ActiveQ is empty'],
  'unschedulable>active': ['An event or the flush', 'after the backoff'],
  'unschedulable>backoff': ['An event may help', 'during the backoff'],
};
export const USUAL = Object.keys(CAPTIONS);

export const keyOf = ({ source, target }) => `${source}>${target}`;

// enter, work and bind run straight to the right or left, step straight up or down; loop leaves and arrives at the left
// of the queues; side runs between a place left of them and one of them; under passes below them. null: not drawn.
export function routeOf(key) {
  const [source, target] = key.split('>');
  if (key === 'new>active') return 'enter';
  if (key === 'in_flight>bound') return 'bind';
  if (STEPS.includes(key)) return 'step';
  if (LOOPS.includes(key)) return 'loop';
  if (source === 'in_flight') return QUEUES.includes(target) ? 'work' : ASIDE.includes(target) ? 'under' : null;
  if (target === 'in_flight') return QUEUES.includes(source) ? 'work' : null;
  const between = (a, b) => ASIDE.includes(a) && QUEUES.includes(b);
  return between(source, target) || between(target, source) ? 'side' : null;
}

// The lines in the order in which they stand beside one another at the box of `place`, those of one route.
export function linesAt(keys, route, place) {
  const here = keys.filter((key) => routeOf(key) === route && key.split('>').includes(place));
  return route === 'loop' ? LOOPS.filter((key) => here.includes(key)) : here;
}
