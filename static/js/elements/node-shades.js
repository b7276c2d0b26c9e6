// Nodes as squares, one path a shade, so that thousands cost no more than a few.
import { s } from '../dom.js';

const SHADES = 11;
const SIGNS = ['f-passed', 'f-unexamined', 'f-rejected', 'f-none', 'f-added', 'f-arrived', 'f-left', 'f-off', 'f-down', 'f-x', 'f-no', 'f-over', 'f-old', 'f-new', 'f-chosen']; // back to front
const OUTLINES = 144; // of one path: the browser works out all of a path to draw any of it, and an outline is dear

const square = (x, y, side) => `M${x} ${y}h${side}v${side}h-${side}z`;
const shadeOf = (share) => Math.min(SHADES - 1, Math.max(0, Math.round(share * (SHADES - 1))));
const diamond = (x, y, r) => `M${x - r} ${y}l${r} ${-r}l${r} ${r}l${-r} ${r}z`;
const ring = (x, y, r) => `M${x - r} ${y}a${r} ${r} 0 1 0 ${2 * r} 0a${r} ${r} 0 1 0 ${-2 * r} 0`;
const cross = (x, y, r) => `M${x - r} ${y - r}l${2 * r} ${2 * r}m0 ${-2 * r}l${-2 * r} ${2 * r}`;
export const placeOf = (at, across, pitch) => [(at % across) * pitch, Math.floor(at / across) * pitch];

// Cells: {share (null: offers none), look: '' | 'off' | 'down' | 'total' | 'passed' | 'rejected' | 'unexamined',
// marks?: ('new' | 'old' | 'chosen')[]}. Gives the paths, back to front.
export function shades(cells, across, pitch) {
  const side = pitch - 1;
  const lines = Object.fromEntries(SIGNS.map((name) => [name.slice(2), []]));
  const [requested, totals] = [0, 1].map(() => Array.from({ length: SHADES }, () => []));
  cells.forEach((cell, at) => {
    const [x, y] = placeOf(at, across, pitch);
    const middle = [x + side / 2, y + side / 2];
    if (cell.look === 'total') totals[shadeOf(cell.share)].push(square(x, y, side));
    else if (cell.look === 'off') lines.off.push(`${square(x + 0.5, y + 0.5, side - 1)}M${x + side * 0.2} ${y + side * 0.8}l${side * 0.6} ${-side * 0.6}`);
    else if (cell.look) lines[cell.look].push(square(x, y, side));
    else if (cell.share === null) lines.none.push(square(x + 0.5, y + 0.5, side - 1));
    else requested[shadeOf(cell.share)].push(square(x, y, side));
    if (cell.look === 'down') lines.x.push(cross(...middle, side / 4));
    if (cell.look === 'rejected') lines.no.push(cross(...middle, side / 4));
    if (cell.share > 1 && !cell.look) lines.over.push(square(x + 1, y + 1, side - 2));
    for (const mark of cell.marks ?? []) lines[mark].push(mark === 'chosen' ? ring(...middle, Math.max(6, side / 2)) : diamond(...middle, side / 4 + 1));
  });
  const path = (name, parts, more) => parts.length && s('path', { class: name, d: parts.join(''), ...more });
  const outlines = (name, parts) =>
    Array.from({ length: Math.ceil(parts.length / OUTLINES) }, (_, at) => path(name, parts.slice(at * OUTLINES, (at + 1) * OUTLINES)));
  return [
    ...requested.map((parts, shade) => path('f-used', parts, { 'fill-opacity': (12 + 8.8 * shade).toFixed() / 100 })),
    ...totals.map((parts, shade) => path('f-total', parts, { style: `--shade: ${20 + 8 * shade}%;` })),
    ...SIGNS.flatMap((name) => outlines(name, lines[name.slice(2)])),
  ].filter(Boolean);
}
