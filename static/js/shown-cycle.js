// @ts-check
// Which cycle the board is about.
import { isSaved } from './address.js';
import { isMirror } from './commands.js';
import { getAskingRows } from './guess.js';

const WATCHABLE_PACE = 4; // steps a second

/**
 * Return the cycle of the last step, or null if that was another kind of step, the next is being guessed, or this is not the board.
 * A mirror and a fast run stay on their last cycle, which the next event would replace before it could be read.
 * So does a run that has ended, unless a later step changed a row or the latest edit has a picture of its own.
 * `ui.flippedAt` asks for the other of the two.
 * @param {any} state
 */
export function getShownCycle(state) {
  const { cycle, map, cluster, past, ui, step_rows: otherStep } = state;
  if (!cycle || !map || getAskingRows(state)) return null;
  const hasPicture = endsWithPicture(state);
  if (!otherStep && !hasPicture) return cycle;
  const isFast = cluster.wanted === 'running' && (cluster.steps_per_second || Infinity) > WATCHABLE_PACE;
  const staysOnCycle = !hasPicture && (otherStep.ends_with_cycle || (!past && (isMirror() || isFast)));
  return staysOnCycle === (ui.flippedAt === getFlipKey(state)) ? null : cycle;
}

/** Whether an edit's run has ended with harm, or in a large cluster. `ui.cycleSeq` is an event whose cycle the user has stepped to or opened. @param {any} state */
export function endsWithPicture({ editPicture: picture, step_rows: stepRows, cluster, ui, hidesAnswers }) {
  if (!picture || picture.seq !== cluster.seq || picture.moment !== 'ended' || ui.cycleSeq === cluster.seq || hidesAnswers) return false;
  return Boolean(picture.nodes || (picture.harmed && (stepRows || !isSaved))); // a saved run has only the cycle's rows
}

/** A flip lasts until the next step, and on a live mirror until it is taken back. @param {any} state */
export const getFlipKey = ({ cluster, past }) => (isMirror() && !past ? 'live' : cluster.seq);
