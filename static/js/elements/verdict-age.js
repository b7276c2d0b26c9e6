// Which cycle the verdicts on the tiles are of, and whether the cluster was changed since: an edit does not judge anew.

// '' before the first cycle. An open cycle sees the cluster as it was at its Pop.
// `seq`: the event that is shown; marks may go beyond it.
export function verdictsOf(cycle, marks, seq = Infinity) {
  if (!cycle) return '';
  return `results of cycle ${cycle.number}${isOutdated(cycle, marks, seq) ? ', before a change' : ''}`;
}

// The eviction of its own victims does not outdate a cycle.
export function isOutdated(cycle, marks = [], seq = Infinity) {
  const last = cycle?.finished_seq ?? cycle?.popped_seq;
  const eviction = marks.find((mark) => mark.seq === last && mark.sign === 'preemption');
  const isOwn = (mark) => eviction && mark.at_us === eviction.at_us && mark.sign === 'object';
  return marks.some((mark) => mark.seq > last && mark.seq <= seq && mark.track === 'events' && !isOwn(mark));
}

// Whether they are on the tiles: until the pod is placed or the cluster changes, or as somebody has chosen for this cycle (`ui.verdicts`).
export function judges(cycle, { verdicts }, outdated = false) {
  if (!cycle) return false;
  return verdicts?.cycle === cycle.number ? verdicts.shown : cycle.outcome !== 'bound' && !outdated;
}

// The map without them: every node looks as it is; where the pod went stays marked.
export const unjudged = (map) => ({ ...map, groups: map.groups.map(plainGroup) });

const plainTile = once(({ verdict: _, ...tile }) => tile);
const plainGroup = once((group) => ({ ...group, tiles: group.tiles.map(plainTile) }));

// The same object for the same object, so that what did not change is not drawn anew.
function once(make) {
  const made = new WeakMap();
  return (from) => made.get(from) ?? made.set(from, make(from)).get(from);
}
