// The layer of totals: each row a bar made of its weighted parts.
import { listStacked } from '../score-scale.js';
import { column } from '../scores.js';
import { NUMBERS_UP_TO } from './heatmap-layout.js';

export function totalBars(cycle, view, look) {
  let part = 0;
  return listStacked(cycle).flatMap((at) => {
    const algorithm = cycle.algorithms[at];
    const { kind, values } = column(cycle, at, 'weighted');
    if (kind === 'skip') return [];
    part += 1;
    if (kind !== 'value') return [];
    const x = view.order.map((row) => values[row]);
    return [
      {
        type: 'bar',
        orientation: 'h',
        name: `${algorithm.short} ×${algorithm.weight}`,
        x,
        y: view.order.map((_, y) => y),
        width: 0.86,
        marker: {
          color: look.token(`--part-${((part - 1) % 7) + 1}`),
          line: { width: 1, color: look.token('--surface') },
        },
        text: view.order.length <= NUMBERS_UP_TO ? x.map((value) => (value === null ? '' : String(value))) : undefined,
        textposition: 'inside',
        insidetextanchor: 'middle',
        textangle: 0,
        textfont: { color: look.token('--ink') },
      },
    ];
  });
}

// The algorithm whose part of a row's bar lies at so many `points`; -1 beyond its end.
export function partAt(cycle, row, points) {
  let end = 0;
  return listStacked(cycle).find((at) => {
    const { kind, values } = column(cycle, at, 'weighted');
    if (kind === 'value') end += values[row];
    return points < end;
  }) ?? -1;
}
