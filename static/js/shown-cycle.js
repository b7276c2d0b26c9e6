// @ts-check
// Which cycle the board is about.

/** Return the cycle of the last step, or null if that was another kind of step or the page is not the board. @param {any} state */
export function getShownCycle({ cycle, map, progress, step_rows: otherStep }) {
  if (!cycle || !map) return null;
  const isBeingScored = cycle.outcome === 'open' && progress?.cycle === cycle.number;
  return isBeingScored || !otherStep ? cycle : null;
}
