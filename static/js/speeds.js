// The paces at which Run may go, in steps a second, as radio buttons. Each tab remembers its choice.
import { recallChoice, rememberChoice } from './address.js';
import { h } from './dom.js';
import { plural } from './format.js';

export const AT_ONCE = 0;
export const REAL_TIME = -1; // for watching a backoff count down
const DEFAULT_PACE = 3;
const PACES = [1, DEFAULT_PACE, 10, 50, AT_ONCE, REAL_TIME];
const NAMES = { [AT_ONCE]: 'at once', [REAL_TIME]: 'real time' };
const PACE_KEY = 'pace';
export const SPEED_TITLE = 'How fast Run steps. Waits are skipped, except in real time';

export const loadPace = () => PACES.find((pace) => String(pace) === recallChoice(PACE_KEY)) ?? DEFAULT_PACE;
export const savePace = (pace) => rememberChoice(PACE_KEY, pace);

const describePace = (pace) => NAMES[pace] ?? `${plural(pace, 'step')}/s`;

// The fields that ask for a pace in a command.
export const encodePace = (pace) => (pace === REAL_TIME ? { speed: 1 } : { steps_per_second: pace });

// The pace of the run that is under way, which a command or the API may have given a speed; otherwise that of the next.
export function describeSpeed({ cluster, past, pace = DEFAULT_PACE }) {
  if (past || cluster.wanted !== 'running') return describePace(pace);
  if (Number.isInteger(cluster.steps_per_second)) return describePace(cluster.steps_per_second);
  if (cluster.speed === 1) return describePace(REAL_TIME);
  return cluster.speed ? `${cluster.speed}×` : describePace(AT_ONCE);
}

// The choices, with the text `shown` checked, also one that is none of the usual. `name`: that of the radio group.
export function buildSpeedChoices(name, shown) {
  const choice = (value, text) => h('label', {}, h('input', { type: 'radio', name, value, checked: text === shown, disabled: value === null }), text);
  const others = PACES.some((pace) => describePace(pace) === shown) ? [] : [choice(null, shown)];
  return [...PACES.map((pace) => choice(pace, describePace(pace))), ...others];
}
