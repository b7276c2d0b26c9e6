// @ts-check
// The geometry of the lanes, in pixels, and their figure: one SVG path for each shade.

/** @typedef {import('./types.js').Picture} Picture */
/** @typedef {import('./types.js').Lane} Lane */
/** @typedef {{name: string, fill: string, line?: string}} Shade */
/** @typedef {[shade: string, points: number[][]]} Shape */

const ROW = 24;
const ROOM = 5; // rows that are in view
const MARGIN = 3;
const LEAST = 2; // px of a bar's width and a band's height
const LEAST_STATE = 3; // px
const LETTER = 6.5;
const ACTIVE = { name: 'ActiveQ or in a cycle', fill: '--ok-mark' };
const PLACED = { name: 'on a node', fill: '--bar-2', line: '--control' };

/** @type {Record<string, Shade>} later ones are drawn on top */
const SHADES = {
  bound: PLACED,
  old: PLACED,
  new: { name: 'new version', fill: '--ok-tint', line: '--ok-mark' },
  unstarted: { name: 'image does not start', fill: '--surface', line: '--no-mark' },
  stranded: { name: 'node is not ready', fill: '--lost' },
  terminating: { name: 'Terminating', fill: '--no-tint', line: '--no-mark' },
  unqueued: { name: 'in no queue', fill: '--surface', line: '--control' },
  gated: { name: 'gated', fill: '--bar', line: '--ink-2' },
  nominated: { name: 'nominated', fill: '--accent-tint', line: '--accent' },
  unschedulable: { name: 'Unschedulable', fill: '--no-mark' },
  backoff: { name: 'BackoffQ', fill: '--backoff-mark', line: '--backoff' },
  in_flight: ACTIVE,
  active: ACTIVE,
};

/** Return the shades that a picture uses. @param {Picture} picture */
export function listShades({ lanes }) {
  const used = new Set(
    lanes.flatMap(({ bars = [], bands = [] }) => [...bars, ...bands].map(({ shade }) => SHADES[shade])),
  );
  return [...new Set(Object.values(SHADES))].filter((shade) => used.has(shade));
}

/** Return the height of each lane. Named stacks share the spare room. @param {Lane[]} lanes */
export function measureLanes(lanes) {
  const isStack = (/** @type {Lane} */ lane) => Boolean(lane.bands && lane.title);
  const spare = Math.max(0, ROOM - lanes.length) / lanes.filter(isStack).length;
  return lanes.map((lane) => (isStack(lane) ? Math.floor(ROW * (1 + spare)) : ROW));
}

/** Return the ticks whose labels have room. @param {Picture['ticks']} ticks @param {number} width */
export function selectTicks(ticks, width) {
  /** @type {Picture['ticks']} */
  const kept = [];
  const measure = (/** @type {Picture['ticks'][0]} */ tick) => (LETTER * (tick.label.length + 1)) / 2;
  for (const tick of ticks.filter(({ label }) => label)) {
    if (kept.every((other) => Math.abs(other.x - tick.x) * width >= measure(tick) + measure(other))) kept.push(tick);
  }
  return kept;
}

/** Return whether enough of a bar's label fits. @param {import('./types.js').Bar} bar @param {number} width */
export const hasRoom = ({ x0, x1, label }, width) =>
  Boolean(label) && (x1 - x0) * width >= LETTER * (Math.min(label.length, 12) + 1);

/** Return the index of the stop that is nearest to `x`. @param {Picture['stops']} stops @param {number} x */
export const findNearest = (stops, x) =>
  stops.reduce((best, [at], index) => (Math.abs(at - x) < Math.abs(stops[best][0] - x) ? index : best), 0);

/** @param {Lane} lane @param {number} top @param {number} bottom @param {number} width @returns {Shape[]} */
function outlineBars({ bars = [] }, top, bottom, width) {
  /** @type {{x0: number, x1: number, shade: string}[]} */
  const merged = [];
  for (const bar of bars) {
    const previous = merged.at(-1);
    if (previous?.x1 === bar.x0 && (bar.x1 - bar.x0) * width < LEAST_STATE) previous.x1 = bar.x1;
    else merged.push({ ...bar });
  }
  return merged.map(({ x0, x1, shade }) => {
    const left = x0 * width;
    const right = Math.max(x1 * width - 1, left + LEAST);
    return [shade, [[left, top], [right, top], [right, bottom], [left, bottom]]];
  });
}

/** Return for each column the one that is drawn there. A narrow one repeats the last, until several add up. @param {number[]} edges */
function mergeColumns(edges) {
  let [drawn, start] = [0, edges[1]];
  return edges.slice(1).map((end, index) => {
    if (end - start >= LEAST_STATE) [drawn, start] = [index, end];
    return drawn;
  });
}

/** @param {Lane} lane @param {number} top @param {number} bottom @param {number[]} edges @returns {Shape[]} */
function outlineBands({ bands: exact = [], scale: peak = 1 }, top, bottom, edges) {
  const drawn = mergeColumns(edges);
  const bands = exact.map(({ shade, counts }) => ({ shade, counts: drawn.map((index) => counts[index]) }));
  const columns = edges.slice(1).map((_, index) => bands.map(({ counts }) => counts[index]));
  const sum = (/** @type {number[]} */ numbers) => numbers.reduce((total, number) => total + number, 0);
  const room = bottom - top;
  const scale = room / Math.max(peak, ...columns.map(sum));
  const levels = columns.map((counts) => {
    const heights = counts.map((count) => count && Math.max(LEAST, count * scale));
    const squeeze = Math.min(1, room / sum(heights));
    return [0, ...heights].map((_, level) => bottom - squeeze * sum(heights.slice(0, level)));
  });
  const trace = (/** @type {number[]} */ indexes, /** @type {number} */ level) =>
    indexes.flatMap((index) => [[edges[index], levels[index][level]], [edges[index + 1], levels[index][level]]]);
  return bands.flatMap(({ shade, counts }, level) =>
    splitAtZeros(counts).map((
      indexes,
    ) => /** @type {Shape} */ ([shade, [...trace(indexes, level + 1), ...trace(indexes, level).reverse()]]))
  );
}

/** @param {number[]} counts */
function splitAtZeros(counts) {
  /** @type {number[][]} */
  const parts = [];
  counts.forEach((count, index) => {
    if (count && !counts[index - 1]) parts.push([]);
    if (count) parts[parts.length - 1].push(index);
  });
  return parts;
}

/** @param {Picture} picture @param {number} width */
export function buildFigure(picture, width) {
  const edges = [...picture.stops.map(([x]) => x * width), width - 1];
  let height = 0;
  const shapes = measureLanes(picture.lanes).flatMap((laneHeight, index) => {
    const lane = picture.lanes[index];
    const [top, bottom] = [height + MARGIN, height + laneHeight - MARGIN];
    height += laneHeight;
    return [...outlineBars(lane, top, bottom, width), ...outlineBands(lane, top, bottom, edges)];
  });
  const paths = listShades(picture).map((shade) => {
    const outlines = shapes.filter(([name]) => SHADES[name] === shade).map(([, points]) => points);
    return { ...shade, d: outlines.map((points) => `M${points.flat().map((px) => px.toFixed(1))}Z`).join('') };
  });
  return { height: Math.max(height, ROW), paths };
}
