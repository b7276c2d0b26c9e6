// @ts-check
// The cells of an edit's forecast: a node at the end of the run without the edit and with it.
import { h, sentence } from '../dom.js';
import { plural } from '../format.js';
import { buildCell, buildHeading } from './cells.js';
import { getWidth } from './columns.js';
import { buildPodBar } from './pod-bar.js';

const SIDES = ['Without the edit', 'With the edit'];

export const buildForecastHeadings = () => [...SIDES, 'Difference'].map((name) => buildHeading({ class: 'rows-end' }, name));

/** @param {import('./types.js').Layout} layout @param {import('./types.js').RowForecast} forecast */
export function buildForecastCells(layout, { ends, difference, chance }) {
  const text = h('span', { class: difference ? null : 'dim' }, sentence(difference || 'same'), ' ', h('small', {}, chance));
  const result = buildCell({ class: 'rows-text rows-end rows-difference', title: `${difference.replaceAll('`', '')} ${chance}`.trim() || null }, text);
  if (layout.mode === 'compact') return [result];
  const bars = ends.map((bar, side) => {
    if (!bar) return buildCell({ class: 'rows-end dim' }, 'no such node');
    const label = `${SIDES[side]}, ${plural(bar.pods.length, 'pod')}: ${bar.usage}`;
    return buildCell({ class: 'rows-end', 'data-same': !difference, 'aria-label': label }, buildPodBar(bar, { width: getWidth(layout, 'bar'), isUnlabelled: !difference }));
  });
  return [...bars, result];
}
