// Where the pod would go under other weights, in a sentence.
import { h } from '../dom.js';
import { count, plural } from '../format.js';
import { rescored } from '../scores.js';

export function answered(cycle, weights, changed) {
  const { leaders, top, totals } = rescored(cycle, weights);
  const names = leaders.map((row) => cycle.rows.names[row]);
  const node = (name) => h('code', {}, name);
  if (!changed) return ['Adjust a weight to recalculate the totals of this cycle.'];
  const binned = cycle.rows.bins.some((size) => size > 1) ? ' (among the 50 best nodes)' : '';
  if (!top) return [`All totals would be 0: random tie-break among ${plural(names.length, 'node')}${binned}.`];
  if (names.length > 1 && names.includes(cycle.winner))
    return [
      node(cycle.winner),
      ` would tie with ${count(names.length - 1)} more at ${count(top)}${binned} (random tie-break).`,
    ];
  if (names.length > 1)
    return [
      `${plural(names.length, 'node')} would tie at ${count(top)}${binned}: `,
      ...names.slice(0, 4).flatMap((name, at) => [at ? ', ' : '', node(name)]),
      names.length > 4 ? ' and others.' : '.',
    ];
  const winner = cycle.rows.names.indexOf(cycle.winner);
  if (names[0] === cycle.winner) return ['It would still be scheduled to ', node(names[0]), ` with score ${count(top)}${binned}.`];
  return [
    'It would be scheduled to ',
    node(names[0]),
    ` instead, with score ${count(top)}; `,
    node(cycle.winner),
    ` would score ${count(totals[winner])}${binned}.`,
  ];
}
