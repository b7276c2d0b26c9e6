// @ts-check
// The overview of a large cluster as a Plotly figure: a cell for each node, in a band for each zone. Pure.

/** @typedef {{name: string, cpu: number, state: string, verdict?: string}} Tile */
/** @typedef {{name: string, cpu: number, tiles: Tile[]}} Zone */
/** @typedef {{name: string, shade: number, marks: string[], text: string}} Cell `shade` is from 0 to 1, or one of `SHADES` */
/** @typedef {{size: number, bands: {zone: Zone, rows: number}[], tiles: (Tile | null)[][], edges: number[]}} Grid */

export const SHADES = { unexamined: -3, rejected: -2, passed: -1 };
const SHADE_TOKENS = ['--bar-2', '--no-tint', '--ok-mark'];
const [MIN_CELL, MAX_CELL, MAX_HEIGHT, MIN_BAND, BAND_GAP] = [2, 18, 84, 15, 3]; // px

/** Arrange the nodes by columns, in the largest cells that fit. `edges` bound the rows. @param {Zone[]} zones @param {number} width @returns {Grid} */
export function arrangeNodes(zones, width) {
  const largest = Math.max(...zones.map((zone) => zone.tiles.length));
  const countRows = (/** @type {Zone} */ zone, /** @type {number} */ size) => {
    const mostRows = Math.ceil(largest / Math.max(1, Math.floor(width / size)));
    return Math.ceil(Math.max((mostRows * zone.tiles.length) / largest, MIN_BAND / size));
  };
  let size = MAX_CELL;
  while (size > MIN_CELL && zones.reduce((height, zone) => height + size * countRows(zone, size), 0) > MAX_HEIGHT) size -= 1;
  const bands = zones.map((zone) => ({ zone, rows: countRows(zone, size) }));
  const length = Math.max(...bands.map(({ zone, rows }) => Math.ceil(zone.tiles.length / rows)));
  const [tiles, edges] = [/** @type {Grid['tiles']} */ ([]), [0]];
  for (const { zone, rows } of bands) {
    for (let row = 0; row < rows; row += 1) {
      tiles.push(Array.from({ length }, (_, column) => zone.tiles[column * rows + row] ?? null));
      edges.push(edges[edges.length - 1] + size);
    }
    tiles.push(Array(length).fill(null));
    edges.push(edges[edges.length - 1] + BAND_GAP);
  }
  return { size, bands, tiles, edges };
}

/** @param {Grid} grid @param {number} x @param {number} y */
export const findTile = ({ size, tiles, edges }, x, y) => tiles[edges.findLastIndex((edge) => edge <= y)]?.[Math.floor(x / size)] ?? null;

/** @param {number} x @param {number} y @param {number} r */
const traceSlash = (x, y, r) => `M${x - r},${y + r}L${x + r},${y - r}`;
/** @param {number} x @param {number} y @param {number} r */
const traceDiamond = (x, y, r) => `M${x - r},${y}L${x},${y - r}L${x + r},${y}L${x},${y + r}Z`;

/** @type {Record<string, {trace: typeof traceSlash, line: string, width: number, fill?: string}>} */
const MARKS = {
  rejected: { trace: (x, y, r) => `${traceSlash(x, y, r)}M${x - r},${y - r}L${x + r},${y + r}`, line: '--no-mark', width: 1 },
  closed: { trace: traceSlash, line: '--no-mark', width: 2 },
  old: { trace: (x, y, r) => traceDiamond(x, y, r + 1), line: '--heat-text-high', width: 0.7, fill: '--heat-text-low' },
  new: { trace: (x, y, r) => traceDiamond(x, y, r + 1), line: '--surface', width: 0.7, fill: '--accent' },
};

/**
 * All marks of a kind are one path, which is much cheaper than a point for each.
 * @param {Grid} grid
 * @param {Map<string, Cell>} cells
 * @param {{token: (name: string) => string, scale: [number, string][]}} colours
 */
export function buildOverview({ size, tiles, edges }, cells, { token, scale }) {
  const [width, height] = [size * tiles[0].length, edges[edges.length - 1]];
  const paths = Object.fromEntries(Object.keys(MARKS).map((mark) => [mark, '']));
  const z = tiles.map((row, index) => row.map((tile, column) => {
    const cell = tile && cells.get(tile.name);
    for (const mark of cell?.marks ?? []) paths[mark] += MARKS[mark].trace((column + 0.5) * size, edges[index] + size / 2, size / 4);
    return cell?.shade ?? null;
  }));
  const shapes = Object.entries(MARKS).filter(([mark]) => paths[mark]).map(([mark, style]) => (
    { type: 'path', path: paths[mark], line: { color: token(style.line), width: style.width }, fillcolor: style.fill && token(style.fill) }
  ));
  const stops = [...SHADE_TOKENS.map((name, index) => /** @type {[number, string]} */ ([SHADES.unexamined + index, token(name)])), ...scale];
  const colorscale = stops.map(([shade, colour]) => [(shade - SHADES.unexamined) / (1 - SHADES.unexamined), colour]);
  return {
    data: [{ type: 'heatmap', z, x0: size / 2, dx: size, y: edges, zmin: SHADES.unexamined, zmax: 1, colorscale, showscale: false, xgap: 1, ygap: 1 }],
    layout: {
      width,
      height,
      shapes,
      margin: { l: 0, r: 0, t: 0, b: 0 },
      xaxis: { visible: false, range: [0, width] },
      yaxis: { visible: false, range: [height, 0] },
      paper_bgcolor: 'rgba(0,0,0,0)',
      plot_bgcolor: 'rgba(0,0,0,0)',
    },
  };
}
