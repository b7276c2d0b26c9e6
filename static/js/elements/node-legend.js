// What the shades and signs of the map of nodes mean.
import { h, s } from '../dom.js';
import { shades } from './node-shades.js';

// `cells`: as node-shades.js draws them.
export const sign = (cells, text) =>
  h('span', {}, s('svg', { width: 11 * cells.length + 1, height: 12, viewBox: `-1 -1 ${11 * cells.length + 1} 12`, 'aria-hidden': 'true' }, shades(cells, cells.length, 11)), text);

export const scale = (look, text) => sign([0, 0.25, 0.5, 0.75, 1].map((share) => ({ share, look })), text);
