// @ts-check
// Which cycle the board is about.
import { isMirror } from './commands.js';
import { getAskingRows } from './guess.js';

const WATCHABLE_PACE = 4; // steps a second

/**
 * Return the cycle of the last step, or null if that was another kind of step, the next is being guessed, or this is not the board.
 * A mirror and a fast run stay on their last cycle, which the next event would replace before it could be read.
 * So does a run that has ended, unless a later step changed a row.
 * `ui.flippedAt` asks for the other of the two.
 * @param {any} state
 */
export function getShownCycle(state) {
  const { cycle, map, cluster, past, ui, step_rows: otherStep } = state;
  if (!cycle || !map || getAskingRows(state)) return null;
  if (!otherStep) return cycle;
  const isFast = cluster.wanted === 'running' && (cluster.steps_per_second || Infinity) > WATCHABLE_PACE;
  const staysOnCycle = otherStep.ends_with_cycle || (!past && (isMirror() || isFast));
  return staysOnCycle === (ui.flippedAt === getFlipKey(state)) ? null : cycle;
}

/** A flip lasts until the next step, and on a live mirror until it is taken back. @param {any} state */
export const getFlipKey = ({ cluster, past }) => (isMirror() && !past ? 'live' : cluster.seq);
