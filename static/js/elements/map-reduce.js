// @ts-check
// One cycle as three heatmaps side by side: raw, normalized and weighted scores, with the Map tasks and the totals.
import { heatmap } from '../charts/heatmap.js';
import { draw, look } from '../charts/plot.js';
import { h, icon, redraw } from '../dom.js';
import { count, plural } from '../format.js';
import { LAYERS, describeColumn, findExampleColumn, hasLayer, limitToPhase, selectLayer, sumConstant } from '../map-reduce-view.js';
import { morph } from '../morph.js';
import { buildExample, buildRanges, buildTable, buildTotals, listOmissions } from './map-reduce-parts.js';
import { noteOf } from './matrix-note.js';

/** @typedef {import('../map-reduce-view.js').View} View */
/** @typedef {import('../map-reduce-view.js').Layer} Layer */

const ROW_PX = 24;
const [SIDES_PX, LETTER_PX, COLUMN_PX] = [380, 7.3, 48]; // for all but names and columns; of a name; of the narrowest column
const LONGEST_NAME = 28;
const MOST_ROWS = 500; // as MAX_NODES in dashboard/cycles/views/detail.py

export class MapReduce extends HTMLElement {
  /** @type {View | null} */ view = null;
  /** @type {View | null} */ fetched = null;
  /** @type {any} the cycle on the page, if there is one */ cycle = null;
  /** @type {((cycle: unknown, node: string, plugin?: string) => void) | undefined} */ explain;
  /** @type {Layer} the one that a narrow element shows */ layer = 'raw';
  base = '';
  plugin = '';
  showsAll = false;
  requested = '';
  isLoading = false;
  width = 0;

  plots = LAYERS.map(({ layer }) => h('div', { class: 'map-reduce-plot', 'aria-hidden': 'true', onclick: (/** @type {MouseEvent} */ event) => this.openCell(event, layer) }));
  heads = h('div', { class: 'map-reduce-heads' });
  ranges = h('div', { class: 'map-reduce-ranges' });
  totals = h('div', { class: 'map-reduce-totals' });
  frame = h('div', { class: 'map-reduce-chosen' });
  example = h('div', { class: 'map-reduce-example' });
  switcher = h('div', { class: 'segmented', role: 'group', 'aria-label': 'Phase shown' });
  status = h('div', { class: 'map-reduce-status' });
  foot = h('div', { class: 'map-reduce-foot' });
  table = h('div', { class: 'vh' });
  content = h(
    'div',
    { hidden: true },
    this.switcher,
    this.heads,
    h('div', { class: 'map-reduce-body' }, this.ranges, this.plots.map((plot, at) => h('div', { 'data-part': LAYERS[at].layer }, plot)), this.totals, this.frame),
    this.example,
    this.foot,
    this.table,
  );

  connectedCallback() {
    this.replaceChildren(this.status, this.content);
    this.style.setProperty('--row-h', `${ROW_PX}px`);
    new ResizeObserver(([{ contentRect }]) => {
      if (contentRect.width === this.width) return;
      this.width = contentRect.width;
      setTimeout(() => this.render()); // not while the browser reports sizes
    }).observe(this);
    document.addEventListener('themechange', () => this.render());
  }

  /** @param {unknown} _ @param {{base: string, explain?: MapReduce['explain']}} page */
  start(_, { base, explain }) {
    Object.assign(this, { base, explain });
  }

  /** @param {{shown: any, cycle: any, ui: {scores?: string}}} state */
  update({ shown, cycle: newest, ui }) {
    const cycle = ui.scores === 'heatmap' ? null : (shown ?? newest);
    this.hidden = !cycle;
    if (cycle === this.cycle) return;
    this.cycle = cycle;
    if (cycle) this.load();
  }

  // One request at a time: during a run, the cycles that passed meanwhile are skipped.
  async load() {
    const { cycle } = this;
    if (!cycle || this.isLoading) return;
    if (!cycle.rows.names.length || cycle.scoring_skipped || cycle.score_failures) return this.showMessage(noteOf(cycle, this.base));
    const url = `${this.base}cycles/${cycle.number}/map-reduce.json${this.showsAll ? `?limit=${MOST_ROWS}` : ''}`;
    const key = `${url} ${(cycle.whole ?? cycle).phase} ${(cycle.whole ?? cycle).finished_seq}`;
    if (key === this.requested) return this.fetched ? this.show(limitToPhase(this.fetched, cycle)) : this.showMessage(cycle.outcome === 'open' ? 'Scores appear after PreScore.' : 'No scores in this cycle.');
    this.isLoading = true;
    this.ariaBusy = 'true';
    if (!this.view) this.status.replaceChildren(h('div', { class: 'skeleton' }));
    const body = await fetch(url).then((response) => (response.ok ? response.json() : null)).catch(() => null);
    this.isLoading = false;
    this.ariaBusy = null;
    if (!body) return this.showMessage(['The scores could not be loaded. ', h('button', { class: 'button', type: 'button', onclick: () => this.load() }, 'Retry')]);
    [this.requested, this.fetched] = [key, body.view];
    if (body.view && this.cycle !== cycle) this.show(limitToPhase(body.view, cycle));
    this.load();
  }

  /** @param {unknown} message */
  showMessage(message) {
    this.view = null;
    this.content.hidden = true;
    this.status.replaceChildren(h('div', { class: 'banner' }, icon('info'), h('p', {}, message)));
  }

  /** @param {View} view */
  show(view) {
    this.view = view;
    this.content.hidden = false;
    this.status.replaceChildren();
    this.render();
  }

  /** @param {Partial<Pick<MapReduce, 'plugin' | 'layer'>>} choice */
  choose(choice) {
    Object.assign(this, choice);
    this.render();
  }

  /** @param {MouseEvent} event @param {Layer} layer */
  openCell({ clientX, clientY, currentTarget }, layer) {
    if (!this.view || !(currentTarget instanceof Element)) return;
    const { left, top, width } = currentTarget.getBoundingClientRect();
    const column = this.view.algorithms[Math.floor(((clientX - left) / width) * this.view.algorithms.length)];
    const node = this.view.rows.names[Math.floor((clientY - top) / ROW_PX)];
    if (!column || !node) return;
    this.choose({ plugin: column.name });
    if (hasLayer(this.view, layer)) this.explain?.(this.cycle, node, column.name);
  }

  render() {
    const { view } = this;
    if (!view || !this.width) return;
    const names = view.algorithms.map(({ name }) => name);
    const selected = names.indexOf(names.includes(this.plugin) ? this.plugin : findExampleColumn(view));
    const namePx = Math.ceil(LETTER_PX * Math.min(LONGEST_NAME, Math.max(...view.rows.names.map((name) => name.length))));
    const isNarrow = this.width < SIDES_PX + Math.min(namePx, 80) + LAYERS.length * Math.max(3, names.length) * COLUMN_PX;
    const chosen = view.rows.names.indexOf(view.winner);
    this.content.className = 'map-reduce';
    this.content.dataset.only = isNarrow ? this.layer : '';
    for (const [name, value] of Object.entries({ n: names.length, column: selected, chosen, name: `${namePx}px` })) this.style.setProperty(`--${name}`, String(value));
    this.switcher.hidden = !isNarrow;
    this.frame.hidden = chosen < 0;
    morph(this.switcher, ...LAYERS.map(({ layer, title }) => h('button', { type: 'button', 'aria-pressed': String(layer === this.layer), onclick: () => this.choose({ layer }) }, title)));
    morph(this.heads, ...this.buildHeads(view, selected));
    morph(this.ranges, ...buildRanges(view));
    redraw(this.totals, ...buildTotals(view, this.explain ? (node) => this.explain?.(this.cycle, node) : null));
    morph(this.example, ...buildExample(view, selected));
    morph(this.foot, ...this.buildFoot(view));
    morph(this.table, buildTable(view));
    LAYERS.forEach(({ layer }, at) => this.drawLayer(view, layer, this.plots[at]));
  }

  /** @param {View} view @param {number} selected */
  buildHeads(view, selected) {
    /** @param {string} title @param {string} phase @param {string} about */
    const buildTitle = (title, phase, about) => h('p', {}, h('b', {}, title), ' ', h('span', { class: 'dim' }, phase), h('small', {}, about));
    const layers = LAYERS.map(({ layer, title, phase, about }) => {
      const columns = view.algorithms.map((column, at) =>
        h(
          'button',
          { type: 'button', 'aria-pressed': String(at === selected), title: `${column.name}: show its worked example`, onclick: () => this.choose({ plugin: column.name }) },
          h('span', {}, column.short),
          ' ',
          h('small', {}, describeColumn(view, column, layer)),
        ),
      );
      return h('div', { 'data-part': layer }, buildTitle(title, phase, about), h('div', { class: 'map-reduce-columns', role: 'group', 'aria-label': `${title} columns` }, columns));
    });
    const constant = view.rows.totals && sumConstant(view) ? `row sum + ${sumConstant(view)}` : 'row sum';
    return [h('div'), ...layers, h('div', { 'data-part': 'total' }, buildTitle('Total', 'Select', 'The highest wins'), h('small', {}, constant))];
  }

  /** @param {View} view */
  buildFoot(view) {
    const shown = view.rows.names.length;
    const toggle = () => {
      this.showsAll = !this.showsAll;
      this.load();
    };
    const more = view.feasible > MOST_ROWS ? 'Show more' : `Show all ${count(view.feasible)}`;
    const sample = shown < view.feasible ? ` Showing ${count(shown)} of ${plural(view.feasible, 'feasible node')}, with each column’s extremes. ` : ' ';
    const canToggle = this.cycle && (this.showsAll || shown < view.feasible);
    const button = canToggle && h('button', { class: 'cell-open', type: 'button', onclick: toggle }, this.showsAll ? 'Show fewer' : more);
    return [h('p', {}, view.execution, sample, button), h('p', {}, listOmissions(view))];
  }

  /** @param {View} view @param {Layer} layer @param {HTMLElement} plot */
  drawLayer(view, layer, plot) {
    const order = view.rows.names.map((_, row) => row);
    plot.style.height = `${order.length * ROW_PX}px`;
    if (!plot.clientWidth) return;
    const { data, layout } = heatmap(selectLayer(view, layer), { layer, order, rowHeight: ROW_PX, width: plot.clientWidth, open: null }, look());
    // The rings of the best scores would count only the sample. Without Plotly, the canvas sketch stays.
    draw(plot, { data, layout: { ...layout, shapes: [] } }).catch(() => {});
  }
}

customElements.define('map-reduce', MapReduce);
