// Rows nodes, columns algorithms: heads, names and totals are HTML, the cells between them a Plotly heatmap; or its table twin.
import { h, icon, setText, announce } from '../dom.js';
import { morph } from '../morph.js';
import { plural } from '../format.js';
import { leaderOf, order, totalsOf, withoutSkipped } from '../scores.js';
import { applyPreview, getDisplayedCycle, getPreview } from '../weights.js';
import { WeightFields } from './weight-fields.js';
import { heads, totalHead } from './matrix-heads.js';
import { MatrixWindow } from './matrix-window.js';
import { TOTAL, twin } from './matrix-twin.js';
import { MatrixSearch } from './matrix-search.js';
import { rowHeight } from '../charts/heatmap-layout.js';
import { matrixTools } from './matrix-tools.js';
import { noteOf } from './matrix-note.js';
import { MatrixPlot, ready } from './matrix-plot.js';
import { TotalsWalk } from './totals-walk.js';
import { TwinWalk } from './twin-walk.js';
import { Arrivals } from './matrix-arrivals.js';

const RUNNING_ROWS = 50;
const PREVIEW_ROWS = 64;

// The best nodes under the edited weights, of those whose names contain `search`.
function pickPreviewRows(preview, search) {
  const matching = preview.order.filter((row) => preview.rows.names[row].toLowerCase().includes(search.toLowerCase()));
  return { ...applyPreview(preview.cycle, preview, matching.slice(0, PREVIEW_ROWS)), omitted: Math.max(0, matching.length - PREVIEW_ROWS) };
}

class ScoreMatrix extends HTMLElement {
  static measures = true;

  start(store, { base, explain }) {
    this.store = store;
    this.base = base;
    const ui = (change) => store.dispatch({ type: 'ui', ui: change });
    this.explain = (row, at) => {
      const { rows, algorithms } = this.cycle;
      if (rows.bins[row] === 1) explain?.(this.whole.leaders ? getDisplayedCycle(store.state) : this.whole, rows.names[row], at === TOTAL ? null : algorithms[at].name);
    };
    this.search = new MatrixSearch(store, base);
    this.fields = new WeightFields(this, store, base);
    this.build(ui);
    this.arrivals = new Arrivals(() => {
      this.cycle = this.arrivals.of(this.arrivals.last);
      this.draw();
    });
    this.plot = new MatrixPlot(this.middle, this.host, { explain: this.explain, say: announce });
    this.heat.prepend(this.plot.fault);
    this.sums = new TotalsWalk(this.totals, this.plot.cursor, this.window);
    new ResizeObserver(([{ contentRect }]) => {
      if (!contentRect.width || contentRect.width === this.plot.width) return; // 0: hidden
      this.plot.width = contentRect.width;
      this.plot.redrawSoon();
    }).observe(this.middle);
    document.addEventListener('themechange', () => this.plot.redraw());
    if (store.state.ui.view === 'heatmap') ready();
  }

  build(ui) {
    this.tools = matrixTools(ui);
    this.note = h('div', { class: 'banner matrix-note', hidden: true });
    this.heads = h('div', { class: 'score-matrix-heads' });
    this.labels = h('div', { class: 'matrix-labels', role: 'list', 'aria-label': 'Nodes' });
    this.host = h('div', { class: 'matrix-plot', role: 'img' });
    this.middle = h('div', { class: 'matrix-middle' }, this.host);
    const open = ({ target }) => this.explain(this.cycle.rows.names.indexOf(target.closest('.cell-open')?.parentElement.dataset.node), TOTAL);
    this.totals = h('div', { class: 'matrix-totals', role: 'list', 'aria-label': 'Totals', onclick: open });
    this.frame = h('div', { class: 'matrix-win', hidden: true });
    const body = h('div', { class: 'matrix-body' }, this.labels, this.middle, this.totals, this.frame);
    this.window = new MatrixWindow(body, this.labels, this.totals, this.base);
    this.heat = h('div', { class: 'matrix-heat' }, this.heads, body);
    this.twin = h('div', { class: 'data-table-wrap' });
    this.walk = new TwinWalk(this.twin);
    this.more = h('p', { class: 'queue-lane-more matrix-rest', hidden: true });
    this.classList.add('score-matrix');
    this.replaceChildren(this.tools.root, this.note, this.heat, this.twin, this.more);
  }

  update(state) {
    if (state.ui.scores === 'map-reduce') return; // the board shows that view instead
    const preview = getPreview(state);
    const source = preview ?? this.search.of(state.cycle, state);
    const running = state.cluster.wanted === 'running';
    const key = [source, this.fields.version, running, state.ui.layer, state.ui.view, state.ui.sort, state.ui.find, state.ui.cell];
    if (this.drawn?.every((value, at) => value === key[at])) return;
    this.drawn = key;
    const cycle = preview ? pickPreviewRows(preview, state.ui.find) : source;
    this.toggleAttribute('data-preview', Boolean(preview));
    this.hidden = !cycle || (cycle.outcome === 'open' && cycle.phase === 'Filter');
    if (!cycle) return;
    this.whole = cycle;
    this.cycle = this.arrivals.of(withoutSkipped(cycle));
    this.ui = state.ui;
    this.running = running;
    this.words(cycle, state.ui);
    this.draw();
  }

  words(cycle, ui) {
    this.tools.show(cycle, ui);
    const note = !cycle.leaders && noteOf(cycle, this.base);
    this.note.hidden = !note;
    if (note) morph(this.note, icon('info'), h('p', {}, note));
  }

  // Labels, cells and totals of the same rows in the same order and height.
  draw() {
    const { cycle, ui } = this;
    if (!cycle || !this.isConnected) return;
    const sums = totalsOf(cycle);
    const needle = ui.find.toLowerCase();
    let rows = cycle.rows.names.length
      ? order(cycle, sums.totals, ui.sort, ui.layer === 'total' ? 'weighted' : ui.layer)
      : [];
    if (needle) rows = rows.filter((row) => cycle.rows.names[row].toLowerCase().includes(needle));
    // While it runs, cycles follow each other too fast to read to the end of a long matrix.
    const rest = this.running ? rows.splice(RUNNING_ROWS).length : (cycle.omitted ?? 0);
    this.more.hidden = !rest;
    setText(this.more, `${plural(rest, 'more node')}: ${this.running ? 'pause to see them' : 'counted, and found by name'}`);
    const table = ui.view === 'table';
    this.twin.hidden = !table || !rows.length;
    this.heat.hidden = table || !rows.length;
    this.tools.root.hidden = !cycle.rows.names.length && !needle;
    if (table) {
      morph(this.twin, twin(cycle, rows, ui, sums, { store: this.store, base: this.base, explain: this.explain, fields: this.fields }));
      this.walk.settle();
    } else if (rows.length) this.drawHeat(cycle, ui, rows, sums);
    this.fields.syncValues();
  }

  drawHeat(cycle, ui, rows, sums) {
    const height = rowHeight(rows.length);
    const view = { layer: ui.layer, order: rows, rowHeight: height, open: ui.cell, passing: this.running || Boolean(cycle.leaders) };
    this.plot.draw(cycle, view); // first: see charts/plot.js
    this.window.draw(cycle, rows, sums, height, this.running);
    this.style.setProperty('--row-h', `${height}px`);
    const longest = rows.reduce((most, row) => Math.max(most, cycle.rows.names[row].length), 0);
    this.style.setProperty('--name', `${Math.min(22, longest) / 2}rem`); // not ch: heads and rows differ in type
    this.style.setProperty('--digits', String(Math.max(0, ...(sums.totals ?? []))).length);
    this.style.setProperty('--n', cycle.algorithms.length);
    morph(this.heads, h('div', { class: 'head-weight' }, 'weight'), heads(cycle, ui, this.store, this.fields), totalHead(sums, cycle.leaders));
    const at = rows.indexOf(leaderOf(cycle, rows, sums.totals));
    this.frame.hidden = at < 0;
    this.frame.style.setProperty('--at', at);
  }
}

customElements.define('score-matrix', ScoreMatrix);
