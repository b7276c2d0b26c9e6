// What a `news` message changes of a state: whole lanes, the whole cycle, single tiles. Pure.

export function news(state, message) {
  if (message.seq < state.cluster.seq) return state; // old news, already known from a fetch
  if (message.from_seq !== state.cluster.seq) return { ...state, stale: true };
  const part = message.state;
  const { can_write: own } = state.cluster; // what this page may do is not the news' business
  const cluster = {
    ...state.cluster,
    ...part.cluster,
    can_write: own,
    seq: message.seq,
    head_seq: Math.max(message.seq, part.cluster?.head_seq ?? 0),
  };
  // A new wish alone (run, pause, speed) does not turn back the time that has passed since the last event.
  if (message.seq === state.cluster.seq) cluster.now_us = Math.max(cluster.now_us, state.cluster.now_us);
  const next = { ...state, cluster };
  if (part.lanes && state.lanes) {
    next.lanes = replacedLanes(state.lanes, part.lanes);
    next.extra = Object.fromEntries(
      Object.entries(state.extra).filter(([name]) => !part.lanes.some((lane) => lane.name === name)),
    );
  }
  const behind = isBehindProgress(state, part.cycle);
  if (part.cycle !== undefined && follows(state, part.cycle) && !behind) next.cycle = part.cycle;
  if (part.step_rows !== undefined) next.step_rows = part.step_rows;
  if (part.map && state.map) next.map = changedMap(state.map, part.map);
  if (state.progress && part.cycle && part.cycle.number >= state.progress.cycle && !behind) next.progress = null;
  return next;
}

// The board follows whatever cycle is newest, the page of a cycle only its own.
const follows = (state, cycle) => 'lanes' in state || cycle?.number === state.cycle?.number;

// The log has no scores of a cycle whose tasks are still running: the rows that have arrived stay.
const isBehindProgress = ({ cycle: held, progress }, cycle) =>
  cycle?.outcome === 'open' &&
  cycle.number === progress?.cycle &&
  cycle.number === held?.number &&
  cycle.phases.some(({ name, state }) => name === 'Map' && state === 'idle') &&
  held.rows.raw.some((column) => column !== null);

function replacedLanes(lanes, changed) {
  const fresh = new Map(changed.map((lane) => [lane.name, lane]));
  return lanes.map((lane) => fresh.get(lane.name) ?? lane);
}

// A partial map: figures and groups by name (with `tiles` where nodes came or went), changed tiles, the cycle's new
// words on others: verdicts [name, reason | null, "lead" | "tie" | ""].
function changedMap(map, { groups, tiles = [], verdicts = [], ...figures }) {
  const next = { ...map, ...figures };
  const fresh = new Map(tiles.map((tile) => [tile.name, tile]));
  const words = new Map(verdicts.map(([name, verdict, mark]) => [name, { verdict, mark }]));
  const held = new Map(map.groups.map((group) => [group.name, group]));
  const patch = (tile) => fresh.get(tile.name) ?? (words.has(tile.name) ? judged(tile, words.get(tile.name)) : tile);
  next.groups = (groups ?? map.groups).map((group) => {
    const known = held.get(group.name);
    const list = group.tiles ?? known?.tiles ?? [];
    const same = list.every((tile) => !fresh.has(tile.name) && !words.has(tile.name));
    if (same && known && list === known.tiles && known.cpu === group.cpu && known.memory === group.memory) return known;
    return { ...known, ...group, tiles: same ? list : list.map(patch) };
  });
  return next;
}

function judged(tile, { verdict, mark }) {
  const { verdict: _, lead, tie, ...node } = tile;
  if (verdict !== null) node.verdict = verdict;
  if (mark) node[mark] = true;
  return node;
}
