// @ts-check
// Every node of a cluster that is too large for a row each. Selecting a node shows its row, as Find a node does.
import { describeResults, describeUsage, markWorkload } from '../charts/overview-cells.js';
import { arrangeNodes, buildOverview, findTile } from '../charts/overview.js';
import { drawWhole, look, token } from '../charts/plot.js';
import { h, setProps, setText } from '../dom.js';
import { percent, plural } from '../format.js';
import { morph } from '../morph.js';
import { getShownCycle } from '../shown-cycle.js';
import { isPlaying } from '../swap.js';

/** @typedef {import('../charts/overview.js').Grid} Grid */
/** @typedef {import('../charts/overview.js').Zone} Zone */

const MAX_ROWS = 24; // as in dashboard/rows/nodes.py
const MAX_ZONES = 5;
const RUN_INTERVAL_MS = 1000;

class ClusterOverview extends HTMLElement {
  static aside = true;
  /** @type {any} */
  store = null;
  /** @type {unknown[]} */
  drawn = [];
  /** @type {Grid | null} */
  grid = null;
  /** @type {Map<string, import('../charts/overview.js').Cell>} */
  cells = new Map();
  base = '';
  width = 0;
  isResting = false;
  heading = h('h2');
  legend = h('p', { class: 'overview-legend' });
  labels = h('div', { class: 'overview-zones' });
  plot = h('div');
  ring = h('i', { 'data-sign': 'chosen', hidden: true });
  stage = h('div', { class: 'overview-stage', role: 'img' }, this.plot, this.ring);

  /** @param {import('../store.js').Store} store @param {{base: string}} room */
  start(store, { base }) {
    Object.assign(this, { store, base });
    this.append(h('header', {}, this.heading, this.legend), this.labels, this.stage);
    new ResizeObserver(([{ contentRect }]) => {
      this.width = Math.floor(contentRect.width);
      requestAnimationFrame(() => this.update(store.state));
    }).observe(this.stage);
    document.addEventListener('themechange', () => this.update(store.state));
    this.stage.addEventListener('pointermove', (/** @type {MouseEvent} */ event) => {
      const cell = this.findCell(event);
      setProps(this.stage, { title: cell && `${cell.name}: ${cell.text}` });
    });
    this.stage.addEventListener('click', (/** @type {MouseEvent} */ event) => {
      const name = this.findCell(event)?.name ?? '';
      store.dispatch({ type: 'ui', ui: { find: name === store.state.ui.find ? '' : name } });
    });
  }

  /** @param {MouseEvent} event */
  findCell({ clientX, clientY }) {
    const { left, top } = this.stage.getBoundingClientRect();
    const tile = this.grid && findTile(this.grid, clientX - left, clientY - top);
    return tile && this.cells.get(tile.name);
  }

  /** @param {any} state */
  async update(state) {
    this.hidden = state.map.node_count <= MAX_ROWS;
    const isRunning = isPlaying(state);
    if (this.hidden || !this.width || (isRunning && this.isResting)) return;
    const isBeingScored = state.progress && state.cycle?.outcome === 'open';
    if (isBeingScored && !isRunning && this.grid) return; // the tiles may still be those of an earlier step
    const shown = isRunning || state.ui.picked ? null : getShownCycle(state);
    const cycle = shown?.evaluated ? shown : null;
    const inputs = [cycle?.number, cycle?.rows.totals, cycle?.winner, state.map, this.width, look(), !cycle && state.progress_line];
    if (inputs.every((input, index) => input === this.drawn[index])) return;
    this.drawn = inputs;
    this.isResting = isRunning;
    const workload = !cycle && state.progress_line ? await this.loadWorkload(state.cluster.seq) : null;
    if (inputs === this.drawn) this.draw(state.map, cycle, workload);
    if (isRunning) setTimeout(() => this.resume(), RUN_INTERVAL_MS);
  }

  /** Return the nodes of the workload that is changing, or null. @param {number} seq */
  async loadWorkload(seq) {
    const response = await fetch(`${this.base}changing.json?at=${seq}`).catch(() => null);
    const answer = response?.ok ? await response.json().catch(() => null) : null;
    return answer?.workload ?? null;
  }

  resume() {
    this.isResting = false;
    this.update(this.store.state);
  }

  /** @param {any} map @param {any} cycle @param {any} workload */
  draw(map, cycle, workload) {
    const tiles = map.groups.flatMap((/** @type {Zone} */ zone) => zone.tiles);
    const zones = map.groups.length > MAX_ZONES ? [{ name: 'all zones', cpu: map.cpu, tiles }] : map.groups;
    const picture = cycle ? describeResults(tiles, cycle.rows) : describeUsage(tiles);
    if (workload) markWorkload(picture, workload);
    if (cycle?.winner) picture.legend.push(['chosen', 'chosen']);
    this.grid = arrangeNodes(zones, this.width);
    this.cells = new Map(picture.cells.map((cell) => [cell.name, cell]));
    setText(this.heading, `${plural(map.node_count, 'node')} with ${plural(map.pods_bound, 'pod')}`);
    morph(this.legend, ...picture.legend.map(([sign, words]) => h('span', {}, h('i', { 'data-sign': sign }), `${words} `)));
    setProps(this.stage, { 'aria-label': `All nodes by ${cycle ? 'their result in this cycle' : 'requested cpu'}. Find a node shows the row of any.` });
    this.drawZones(this.grid);
    this.placeRing(this.grid, cycle?.winner);
    const scale = cycle ? look().heat : [[0, token('--ok-tint')], [1, token('--ok')]];
    drawWhole(this.plot, buildOverview(this.grid, this.cells, { token, scale })).catch(() => setText(this.legend, 'The overview could not be drawn.'));
  }

  /** @param {Grid} grid */
  drawZones({ bands, size }) {
    this.labels.style.gridTemplateRows = bands.map(({ rows }) => `${rows * size}px`).join(' ');
    morph(this.labels, ...bands.map(({ zone }) => h('p', {}, h('span', { class: 'clip', title: zone.name }, zone.name || 'no zone'), h('small', {}, ` cpu ${percent(zone.cpu)}`))));
  }

  /** @param {Grid} grid @param {string | undefined} winner */
  placeRing({ tiles, edges, size }, winner) {
    const columns = tiles.map((row) => row.findIndex((tile) => tile && tile.name === winner));
    const row = columns.findIndex((column) => column >= 0);
    this.ring.hidden = row < 0;
    if (row >= 0) Object.assign(this.ring.style, { left: `${(columns[row] + 0.5) * size}px`, top: `${edges[row] + size / 2}px` });
  }
}

customElements.define('cluster-overview', ClusterOverview);
