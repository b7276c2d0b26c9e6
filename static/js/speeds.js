// The paces at which Run may go, in steps a second, as options of a select. Each tab remembers its choice.
import { h } from './dom.js';

export const AT_ONCE = 0;
const DEFAULT_PACE = 3;
const PACES = [1, DEFAULT_PACE, 10, 50, AT_ONCE];
const PACE_KEY = 'podium-pace';
export const SPEED_TITLE = 'How fast Run steps. Waits are skipped';

export const loadPace = () => PACES.find((pace) => String(pace) === sessionStorage.getItem(PACE_KEY)) ?? DEFAULT_PACE;
export const savePace = (pace) => sessionStorage.setItem(PACE_KEY, pace);

const describePace = (pace) => (pace === AT_ONCE ? 'at once' : `${pace} ${pace === 1 ? 'step' : 'steps'}/s`);

// The pace of the run that is under way, which a command or the API may have given a speed; otherwise that of the next.
export function describeSpeed({ cluster, past, pace = DEFAULT_PACE }) {
  if (past || cluster.wanted !== 'running') return describePace(pace);
  if (Number.isInteger(cluster.steps_per_second)) return describePace(cluster.steps_per_second);
  return cluster.speed ? `${cluster.speed}×` : describePace(AT_ONCE);
}

// Shows the text `shown`, also one that is none of the usual. `why`: the reason for which it cannot be chosen, "" if it can.
export function offerSpeeds(select, shown, why) {
  const options = PACES.map((value) => h('option', { value, selected: describePace(value) === shown }, describePace(value)));
  if (!options.some((option) => option.selected)) options.push(h('option', { selected: true, disabled: true }, shown));
  select.replaceChildren(...options);
  select.disabled = Boolean(why);
  select.title = why || SPEED_TITLE;
}
