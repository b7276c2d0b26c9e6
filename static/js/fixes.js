// What is said of tried changes.
import { count, plural } from './format.js';

// Which of two comes first: `rank` part by part.
export function better({ rank: a }, { rank: b }) {
  const at = a.findIndex((part, place) => part !== b[place]);
  return at < 0 ? 0 : a[at] - b[at];
}

// One sentence about all of them, with names in backticks. `answer`: Fixes of dashboard/pods/schemas.py; `found`: all of its fixes.
export function summary({ total, as_it_is: asItIs, silent }, found) {
  if (asItIs) return `Needs no change. ${asItIs}. The pod is still queued.`;
  const untried = silent.length ? ` Unsupported: ${silent.join(' and ')}.` : '';
  if (!total) return `No suggested fixes. No candidate changes.${untried}`;
  const useful = found.filter(({ outcome }) => outcome === 'fits').length;
  if (!useful) return `No suggested fixes. ${plural(total, 'change')} evaluated; none makes the pod schedulable.${untried}`;
  const all = total === 1 ? 'it helps' : 'all help';
  const some = `${count(useful)} ${useful === 1 ? 'helps' : 'help'}`;
  return `${plural(total, 'change')} evaluated, ${useful === total ? all : some}.`;
}

const LEADING = 3;
const isRisky = ({ risk }) => risk === 'high' || risk === 'destructive';
const helps = ({ outcome }) => outcome === 'fits';

// The fixes that are shown at once. Risky ones are among them only if nothing else helps.
export function selectLeading(found) {
  const useful = found.filter(helps);
  return (useful.every(isRisky) ? useful : useful.filter((fix) => !isRisky(fix))).slice(0, LEADING);
}

export function describeRest(rest) {
  if (rest.every(({ outcome }) => outcome === 'no help')) return plural(rest.length, 'change that does not help', 'changes that do not help');
  return `${count(rest.length)} more${rest.every((fix) => helps(fix) && isRisky(fix)) ? ', with high risk' : ''}`;
}
