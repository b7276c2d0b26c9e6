// The pods of a node as small squares, a look an owner: eight colours, each solid, hollow (from 9) and striped (from 17).
import { s } from '../dom.js';

export const PITCH = 6; // px: a square with its gap
const [SIDE, TOP] = [5, 1.5];

// `pods`: [[look, count], ...]; `room`: for so many squares. A plus stands for what has none.
export function podSquares(pods, room) {
  const owners = pods.flatMap(([look, count]) => Array(count).fill(look));
  const isCut = owners.length > room;
  return s(
    'svg',
    { class: 'node-tile-pods', viewBox: `0 0 ${room * PITCH} 8`, preserveAspectRatio: 'xMinYMid meet', 'aria-hidden': 'true' },
    owners.slice(0, isCut ? room - 1 : room).map((look, at) => square(look, at * PITCH)),
    isCut ? s('path', { d: `M${(room - 1) * PITCH} 4h5m-2.5-2.5v5` }) : null,
  );
}

function square(look, x) {
  if (look > 16) return s('line', { class: `o${look}`, x1: x, x2: x + SIDE, y1: 4, y2: 4, 'stroke-width': SIDE });
  if (look > 8) return s('rect', { class: `o${look}`, x: x + 0.5, y: TOP + 0.5, width: SIDE - 1, height: SIDE - 1 });
  return s('rect', { class: `o${look}`, x, y: TOP, width: SIDE, height: SIDE, rx: 0.5 });
}
