// @ts-check
// The figures of a what-if result. Pure: colours come from `token`, which resolves a custom property.

/**
 * @typedef {(name: string) => string} Token
 * @typedef {{name: string, before: (number | null)[], after: (number | null)[]}} Resource
 * @typedef {{label: string, groups: string[], resources: Resource[]}} Bars
 * @typedef {{domains: string[], rows: {name: string, cells: {status: string, text: string}[]}[]}} Heatmap
 */

const FONT_PX = 12;
const LETTER_PX = 6.6;
const ROW_PX = 24;
const CELL_PX = 118;
/** Each status with its fill and its ink. */
const STATUSES = [
  ['unaffected', '--sunken', '--ink-3'],
  ['recovers', '--ok-tint', '--ok'],
  ['unknown', '--warn-tint', '--warn'],
  ['degraded', '--no-tint', '--no'],
  ['down', '--no', '--surface'],
];

/**
 * Shorten a label from the left, and keep Plotly from reading it as markup.
 * @param {string} text
 * @param {number} letters
 */
function formatLabel(text, letters) {
  const short = text.length > letters ? `…${text.slice(1 - letters)}` : text;
  return short.replaceAll('&', '&amp;').replaceAll('<', '&lt;');
}

/**
 * An axis with one row or column for each label.
 * @param {string[]} labels
 * @param {number} letters
 */
function buildAxis(labels, letters) {
  const ticktext = labels.map((label) => formatLabel(label, letters));
  return { tickvals: labels.map((_, at) => at), ticktext, ticks: '', showgrid: false, zeroline: false };
}

/**
 * @param {Token} token
 * @param {string[]} labels of the rows
 * @param {number} letters
 */
function buildLayout(token, labels, letters) {
  const left = Math.ceil(Math.min(letters, Math.max(...labels.map((label) => label.length))) * LETTER_PX) + 16;
  return {
    paper_bgcolor: token('--surface'),
    plot_bgcolor: token('--surface'),
    font: { size: FONT_PX, color: token('--ink-2') },
    margin: { l: left, r: 8, t: 28, b: 8, pad: 4 },
    yaxis: { ...buildAxis(labels, letters), range: [labels.length - 0.5, -0.5] },
  };
}

/**
 * Requested CPU and memory side by side, with a bar for before and one for after in each group.
 * @param {Bars} bars
 * @param {Token} token
 * @param {number} width
 */
export function buildBars({ groups, resources }, token, width) {
  const layout = buildLayout(token, groups, width < 420 ? 12 : 24);
  const highest = Math.max(100, ...resources.flatMap(({ before, after }) => [...before, ...after]).map((value) => value ?? 0));
  const data = resources.flatMap((resource, column) =>
    /** @type {const} */ (['before', 'after']).map((side) => ({
      type: 'bar',
      orientation: 'h',
      name: side === 'before' ? 'Before' : 'After',
      showlegend: column === 0,
      xaxis: column ? 'x2' : 'x',
      offsetgroup: side,
      y: groups.map((_, at) => at),
      x: resource[side].map((value) => value ?? 0),
      text: resource[side].map((value) => (value === null ? 'no nodes' : `${Math.round(value)}%`)),
      textposition: 'outside',
      constraintext: 'none',
      cliponaxis: false,
      textfont: { size: FONT_PX - 1 },
      marker: { color: token(side === 'before' ? '--bar' : '--accent') },
    })),
  );
  const [xaxis, xaxis2] = resources.map(({ name }, column) => ({
    domain: column ? [0.52, 1] : [0, 0.48],
    range: [0, highest * 1.3],
    tickvals: [0, 50, 100],
    ticksuffix: '%',
    gridcolor: token('--line'),
    zerolinecolor: token('--line-2'),
    title: { text: name, standoff: 4, font: { size: FONT_PX } },
  }));
  const legend = { orientation: 'h', x: 0, y: 1, yanchor: 'bottom' };
  const margin = { ...layout.margin, b: 44 };
  return { data, layout: { ...layout, margin, legend, xaxis, xaxis2, width, height: groups.length * 40 + 76, bargap: 0.25 } };
}

/**
 * A row for each workload and a column for each domain. Every cell also says its status.
 * @param {Heatmap} heatmap
 * @param {Token} token
 * @param {number} available width
 */
export function buildHeatmap({ domains, rows }, token, available) {
  const isNarrow = available < 600;
  const names = rows.map(({ name }) => (isNarrow ? name.slice(name.indexOf(' ') + 1) : name)); // without the kind
  const layout = buildLayout(token, names, isNarrow ? 20 : 48);
  const z = rows.map((row) => row.cells.map((cell) => Math.max(STATUSES.findIndex(([status]) => status === cell.status), 0)));
  const colorscale = STATUSES.flatMap(([, fill], at) => [at, at + 1].map((stop) => [stop / STATUSES.length, token(fill)]));
  const cells = { type: 'heatmap', z, zmin: -0.5, zmax: STATUSES.length - 0.5, colorscale, showscale: false, xgap: 2, ygap: 2 };
  const places = rows.flatMap((row, y) => row.cells.map((cell, x) => ({ x, y, text: cell.text, ink: STATUSES[z[y][x]][2] })));
  const texts = {
    type: 'scatter',
    mode: 'text',
    x: places.map(({ x }) => x),
    y: places.map(({ y }) => y),
    text: places.map(({ text }) => text),
    textfont: { color: places.map(({ ink }) => token(ink)) },
  };
  const cell = Math.max(CELL_PX, Math.min(2 * CELL_PX, (available - layout.margin.l - 8) / domains.length));
  const xaxis = { ...buildAxis(domains, Math.floor(cell / LETTER_PX) - 1), side: 'top', tickangle: 0, range: [-0.5, domains.length - 0.5] };
  const size = { width: Math.floor(layout.margin.l + 8 + cell * domains.length), height: rows.length * ROW_PX + 36 };
  return { data: [cells, texts], layout: { ...layout, ...size, xaxis, showlegend: false } };
}
