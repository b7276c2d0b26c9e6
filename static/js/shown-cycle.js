// @ts-check
// What the board shows: a cycle, the rows of another step, or the picture of the cluster.
import { isSaved } from './address.js';
import { isMirror } from './commands.js';
import { hasForecast } from './forecast.js';
import { getAskingRows } from './guess.js';
import { isPlaying, isStreaming } from './swap.js';

export const MAX_ROWS = 24; // as in scheduler/reports/picture/cluster.py
const MAX_CARDS = 48; // as in scheduler/analysis/node_bricks.py
const WATCHABLE_PACE = 4; // steps a second

/** A flip lasts until the next step, and on a live mirror until it is taken back. @param {any} state */
export const getFlipKey = ({ cluster, past }) => (isMirror() && !past ? 'live' : cluster.seq);

/** Whether the user has asked for the cluster in place of a cycle, or the reverse. @param {any} state */
const isFlipped = (state) => state.ui.flippedAt === getFlipKey(state);

/** Whether a cycle can give way to the nodes. A saved run has them only where it shows them. @param {any} state */
export function canFlip(state) {
  if (!state.map || state.cycle?.outcome === 'open' || isPlaying(state)) return false;
  return !isSaved || state.cluster.is_at_rest || Boolean(state.step_rows);
}

/** Return the cycle that the board shows, or null. @param {any} state */
export function getShownCycle(state) {
  if (!state.cycle || !state.map || getAskingRows(state)) return null;
  return staysOnCycle(state) === isFlipped(state) ? null : state.cycle;
}

/**
 * A mirror and a fast run stay on their last cycle, which the next event would replace before it could be read.
 * `ui.cycleSeq` is an event whose cycle the user has stepped to or opened.
 * @param {any} state
 */
function staysOnCycle(state) {
  const { cluster, past, ui, step_rows: otherStep } = state;
  const isFast = cluster.wanted === 'running' && (cluster.steps_per_second || Infinity) > WATCHABLE_PACE;
  if (!past && (isMirror() || isFast)) return true;
  if (otherStep) return Boolean(otherStep.ends_with_cycle) && restsOnCycle(state);
  const isWatched = past || ui.cycleSeq === cluster.seq || state.hidesAnswers || isPlaying(state);
  return isWatched || !cluster.is_at_rest || restsOnCycle(state);
}

/** A run that has ended shows the cluster, unless its point was one decision. @param {any} state */
function restsOnCycle({ cycle, cluster, picture }) {
  if (cycle.is_own) return true;
  if (picture?.seq === cluster.seq && picture.harmed) return false;
  return !cycle.node_rows.attempt?.has_controller && cluster.node_count <= MAX_ROWS;
}

/** Whether the rows can show the next pod in the empty frame of the first cycle. @param {any} state */
export const hasFirstFrame = (state) =>
  Boolean(state.step_rows?.next_cycle) && !state.hidesAnswers && !hasForecast(state);

/** Whether this moment is drawn as the picture of the cluster. Between steps, only cards are. @param {any} state */
export function wantsPicture(state) {
  const { map, cluster, ui } = state;
  if (!map?.node_count || ui.picked || getAskingRows(state) || getShownCycle(state)) return false;
  if (hasFirstFrame(state)) return isFlipped(state);
  if (map.node_count > MAX_ROWS && map.node_count <= MAX_CARDS) return true;
  if (cluster.is_at_rest) return !isPlaying(state);
  return !isSaved && (hasForecast(state) || isFlipped(state) || isMirror());
}

/** A cycle's rows stay until the picture has come, so that an outdated one does not flash. @param {any} state */
export function showsPicture(state) {
  return wantsPicture(state) && (!state.isPictureBehind || isStreaming(state));
}
