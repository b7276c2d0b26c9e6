// What is said of tried changes.
import { count, plural } from './format.js';
import { parts } from './rich.js';

// Which of two comes first: `rank` part by part.
export function better({ rank: a }, { rank: b }) {
  const at = a.findIndex((part, place) => part !== b[place]);
  return at < 0 ? 0 : a[at] - b[at];
}

// The pods that a tried change concerns, by name, with their pages.
export function podLinks({ moved, evicted, also }, base) {
  const keys = [...moved, ...evicted, ...also].map(({ pod }) => pod);
  return Object.fromEntries(keys.map((key) => [key, `${base}pods/${key.split('/').map(encodeURIComponent).join('/')}/`]));
}

// One sentence about all of them, in parts. `answer`: Fixes of dashboard/pods/schemas.py; `found`: all of its fixes.
export function summary({ total, as_it_is: asItIs, silent }, found) {
  if (asItIs) return [['lead', 'Fits without changes.'], ['', ' '], ...parts(`${asItIs}. The pod is still queued.`)];
  const untried = silent.length ? ` Unsupported: ${silent.join(' and ')}.` : '';
  if (!total) return [['lead', 'No suggested fixes.'], ['', ` No candidate changes.${untried}`]];
  const useful = found.filter(({ outcome }) => outcome === 'fits').length;
  if (!useful) return [['lead', 'No suggested fixes.'], ['', ` ${plural(total, 'change')} evaluated; none makes the pod schedulable.${untried}`]];
  const all = total === 1 ? 'it helps' : 'all help';
  const some = `${count(useful)} ${useful === 1 ? 'helps' : 'help'}`;
  return [['', `${plural(total, 'change')} evaluated, ${useful === total ? all : some}.`]];
}
