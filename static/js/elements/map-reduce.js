// @ts-check
// One cycle as Map and Reduce: its tasks, the matrix that they fill, the totals and the tie-break.
import { h, icon, reducedMotion, sentence } from '../dom.js';
import { count, plural } from '../format.js';
import { TOTALS, WINNER, buildPreviewView, getReduceKey, getTaskKey, listParts } from '../map-reduce-view.js';
import { morph } from '../morph.js';
import { getPreview } from '../weights.js';
import { ScoreDrawer } from './map-reduce-drawer.js';
import { buildSelection } from './map-reduce-draws.js';
import { buildTable } from './map-reduce-table.js';
import { noteOf } from './matrix-note.js';
import { WeightFields, buildFixedWeight, setDraft } from './weight-fields.js';

/** @typedef {import('../map-reduce-view.js').View} View */
/** @typedef {{cycle: number, tasks: import('../map-reduce-view.js').Task[]}} Progress */

const MOST_ROWS = 500; // as MAX_NODES in dashboard/cycles/views/detail.py
const [PART_MS, ALL_PARTS_MS] = [110, 1800]; // most cycles end too fast to watch, so their parts are replayed
/** @type {Record<string, number[]>} */
const MOVES = { ArrowLeft: [0, -1], ArrowRight: [0, 1], ArrowUp: [-1, 0], ArrowDown: [1, 0] };

export class MapReduce extends HTMLElement {
  /** @type {View | null} */ view = null;
  /** @type {View | null} the same cycle in the default version, while that is shown instead */ today = null;
  /** @type {Set<string>} the parts that have appeared */ appeared = new Set();
  /** @type {string[]} those that are still to appear */ due = [];
  /** @type {any} the cycle on the page, if there is one */ cycle = null;
  /** @type {Progress | null} of a step that is under way */ progress = null;
  /** @type {{key: string, view: View | null}} */ fetched = { key: '', view: null };
  /** @type {ScoreDrawer | undefined} */ drawer;
  /** @type {ReturnType<typeof setTimeout> | undefined} */ timer;
  /** The address under which the view's `map-reduce.json` and `explain.json` are. */ source = '';
  /** @type {WeightFields | undefined} absent in a lesson */ fields;
  fieldsVersion = '';
  base = '';
  cursor = [0, 0];
  isWatched = false;
  isStepped = false;
  showsAll = false;
  isLoading = false;

  status = h('div', { class: 'mr-status' });
  notice = h('p', { class: 'mr-notice', role: 'status' });
  matrix = h('div', { class: 'mr-matrix' });
  selection = h('div', { class: 'mr-selection' });
  comparison = h('p', { class: 'mr-today' });
  foot = h('p', { class: 'mr-foot' });
  content = h('div', { class: 'map-reduce', hidden: true }, this.notice, this.matrix, this.selection, this.comparison, this.foot);

  connectedCallback() {
    this.replaceChildren(this.status, this.content);
    this.matrix.onclick = (/** @type {MouseEvent} */ event) => this.openCell(event);
    this.matrix.onkeydown = (/** @type {KeyboardEvent} */ event) => this.moveCursor(event);
  }

  /** @param {import('./weight-fields.js').Store} store @param {{base: string}} page */
  start(store, { base }) {
    this.fields = new WeightFields(this, store, base);
    this.base = base;
  }

  /** @param {{cycle: any, progress: Progress | null, cluster: {wanted: string}, ui: {scores?: string}}} state */
  update({ cycle: newest, progress: latest, cluster, ui }) {
    const isActive = ui.scores !== 'heatmap';
    const follows = isActive && cluster.wanted !== 'running';
    const isUnderWay = latest && (!newest || latest.cycle > newest.number || (latest.cycle === newest.number && newest.outcome === 'open'));
    const [cycle, progress] = [isActive ? newest : null, follows && isUnderWay ? latest : null];
    const hasChanged = cycle !== this.cycle || progress !== this.progress;
    if (hasChanged) this.isStepped = follows && this.isWatched;
    Object.assign(this, { cycle, progress, isWatched: follows, hidden: !cycle && !progress });
    if (this.hidden) this.drawer?.dialog.close();
    else if (hasChanged) this.load();
    else if (this.fields?.version !== this.fieldsVersion) this.render();
  }

  // One request at a time: during a run, the cycles that passed meanwhile are skipped.
  async load() {
    const { cycle, progress } = this;
    if ((!cycle && !progress) || this.isLoading) return;
    if (!progress && (!cycle.rows.names.length || cycle.scoring_skipped || cycle.score_failures)) return this.showMessage(noteOf(cycle, this.base));
    const source = `${this.base}cycles/${progress?.cycle ?? cycle.number}/`;
    const url = `${source}map-reduce.json?${this.buildQuery()}`;
    const key = progress ? url : `${url} ${cycle.phase} ${cycle.finished_seq}`;
    if (key === this.fetched.key) {
      const { view } = this.fetched;
      if (!view) return this.showMessage(progress ? 'Scoring is in progress.' : cycle.outcome === 'open' ? 'Scores appear after PreScore.' : 'No scores in this cycle.');
      if (!progress) return this.show(view, source, listParts(view, cycle.phase));
      const tasks = progress.tasks.filter(({ kind }) => kind !== 'phase');
      const kept = view.tasks.filter((task) => !tasks.some((one) => getTaskKey(one) === getTaskKey(task)));
      return this.show({ ...view, tasks: [...kept, ...tasks] }, source, [...listParts(view), ...tasks.map(getTaskKey)]);
    }
    this.isLoading = true;
    this.ariaBusy = 'true';
    if (!this.view) this.status.replaceChildren(h('div', { class: 'skeleton' }));
    const body = await fetchJson(url);
    this.isLoading = false;
    this.ariaBusy = null;
    if (!body) return this.showMessage(['The scores could not be loaded. ', h('button', { class: 'button', type: 'button', onclick: () => this.load() }, 'Retry')]);
    this.fetched = { key, view: body.view };
    if (body.view && !progress && this.cycle !== cycle) this.show(body.view, source, listParts(body.view, cycle.phase));
    this.load();
  }

  /** @param {boolean} [isToday] */
  buildQuery(isToday = false) {
    return ['columns=all', this.showsAll && `limit=${MOST_ROWS}`, this.progress && 'ahead=1', isToday && 'version=today'].filter(Boolean).join('&');
  }

  /** @param {unknown} message */
  showMessage(message) {
    clearTimeout(this.timer);
    this.drawer?.dialog.close();
    this.view = null;
    this.content.hidden = true;
    this.status.replaceChildren(h('div', { class: 'banner' }, icon('info'), h('p', {}, message)));
  }

  /** @param {View} view @param {string} [source] @param {string[]} [parts] those to show, in order */
  show(view, source = '', parts = listParts(view)) {
    const isSame = view.number === this.view?.number;
    if (!isSame) this.drawer?.dialog.close();
    if (!isSame || !parts.includes(WINNER)) this.today = null;
    const isReplayed = this.isStepped && !this.showsAll && !reducedMotion();
    this.appeared = new Set(isReplayed ? parts.filter((part) => isSame && this.appeared.has(part)) : parts);
    this.due = [...new Set(parts)].filter((part) => !this.appeared.has(part));
    Object.assign(this, { view, source });
    this.content.hidden = false;
    this.status.replaceChildren();
    this.replay(Math.min(PART_MS, ALL_PARTS_MS / this.due.length));
  }

  /** @param {number} pauseMs */
  replay(pauseMs) {
    clearTimeout(this.timer);
    this.render();
    if (!this.due.length) return;
    this.timer = setTimeout(() => {
      for (const part of this.due.splice(0, 1)) this.appeared.add(part);
      this.replay(pauseMs);
    }, pauseMs);
  }

  /** Show the cycle in the default version, or in its own. @param {boolean} isToday */
  async showVersion(isToday) {
    const { view } = this;
    const body = isToday ? await fetchJson(`${this.source}map-reduce.json?${this.buildQuery(true)}`) : null;
    if (view?.number !== this.view?.number) return;
    this.today = body?.view ?? null;
    if (this.fields) setDraft(this.fields.store, null);
    this.drawer?.dialog.close();
    this.render();
    if (isToday && !this.today) this.notice.replaceChildren('The scores could not be loaded.');
  }

  toggleRows() {
    Object.assign(this, { showsAll: !this.showsAll, isStepped: false });
    this.load();
    if (this.today) this.showVersion(true);
  }

  /** The view on the screen, and its parts that have appeared. @param {View} own */
  getShown(own) {
    const preview = this.fields && getPreview(this.fields.store.state);
    const other = preview?.cycle.number === own.number ? buildPreviewView(own, preview) : this.today;
    return other ? { view: other, parts: new Set(listParts(other)) } : { view: own, parts: this.appeared };
  }

  render() {
    if (!this.view) return;
    const { view, parts } = this.getShown(this.view);
    if (view.leaders) this.today = null;
    const fields = !this.today && view.number === this.cycle?.number ? this.fields : null;
    this.fieldsVersion = this.fields?.version ?? '';
    const isSelecting = parts.has(WINNER) || this.due.includes(WINNER);
    const isAhead = this.progress && this.cycle && view.number > this.cycle.number; // the page still describes the last cycle
    const notice = this.today ? `This is what Kubernetes ${view.version} would do. The cycle ran on ${this.view.version}.` : isAhead && `Cycle ${view.number} is being scored.`;
    morph(this.notice, ...(notice ? [notice] : []));
    morph(this.matrix, buildTable(isSelecting ? view : { ...view, tie_break: null }, parts, (column) => fields?.build(column) ?? buildFixedWeight(column)));
    fields?.syncValues();
    this.selection.hidden = this.comparison.hidden = Boolean(view.leaders);
    morph(this.selection, ...buildSelection(view, parts, isSelecting));
    morph(this.comparison, ...this.buildComparison(this.view));
    morph(this.foot, ...this.buildFoot(view, parts));
    this.placeCursor();
  }

  /** @param {View} view */
  buildComparison({ today, version }) {
    if (!today || !this.appeared.has(WINNER)) return [];
    const text = this.today ? `Back to ${version}` : `See this cycle in ${today.version}`;
    const button = today.has_scores && this.source && h('button', { class: 'mr-link', type: 'button', onclick: () => this.showVersion(!this.today) }, text);
    return [icon('compare'), h('span', {}, sentence(today.sentence), ' ', button)];
  }

  /** @param {View} view @param {Set<string>} parts */
  buildFoot(view, parts) {
    const shown = view.rows.names.length;
    const more = view.feasible > MOST_ROWS ? 'Show more' : `Show all ${count(view.feasible)}`;
    const canToggle = this.cycle && (this.showsAll || shown < view.feasible);
    const texts = [
      (parts.size > 0 || this.due.length > 0) && view.execution,
      view.skipped.length > 0 && `Skipped: ${view.skipped.join(', ')}.`,
      shown < view.feasible && `Showing ${count(shown)} of ${plural(view.feasible, 'feasible node')}.`,
    ];
    const button = canToggle ? h('button', { class: 'mr-link', type: 'button', onclick: () => this.toggleRows() }, this.showsAll ? 'Show fewer' : more) : '';
    return [`${texts.filter(Boolean).join(' ')} `, button];
  }

  /** @returns {HTMLButtonElement[][]} */
  listCells() {
    return [...this.matrix.querySelectorAll('tbody tr')].map((row) => [...row.querySelectorAll('button')]);
  }

  /** The matrix is one stop of Tab: the cell that was visited last. */
  placeCursor() {
    const cells = this.listCells();
    const row = Math.max(0, Math.min(this.cursor[0], cells.length - 1));
    const column = Math.max(0, Math.min(this.cursor[1], cells[row].length - 1));
    this.cursor = [row, column];
    for (const held of this.matrix.querySelectorAll('[tabindex="0"]')) held.tabIndex = -1;
    cells[row][column].tabIndex = 0;
    return cells[row][column];
  }

  /** Put the cursor on the cell of an event, and return that cell. @param {Event} event */
  findCell({ target }) {
    const [cell, cells] = [target instanceof Element ? target.closest('button') : null, this.listCells()];
    if (!cell) return null;
    const row = cells.findIndex((line) => line.includes(cell));
    this.cursor = [row, cells[row].indexOf(cell)];
    return this.placeCursor();
  }

  /** @param {KeyboardEvent} event */
  moveCursor(event) {
    const move = MOVES[event.key];
    if (!move || event.ctrlKey || event.metaKey || event.altKey || !this.findCell(event)) return;
    event.preventDefault();
    event.stopPropagation();
    this.cursor = this.cursor.map((place, at) => place + move[at]);
    this.placeCursor().focus();
  }

  /** @param {MouseEvent} event */
  openCell(event) {
    const cell = this.findCell(event);
    if (!cell || cell.ariaDisabled || !this.view || !this.source) return;
    const { view, parts } = this.getShown(this.view);
    const isReduced = view.algorithms.every((column) => !column.normalizes || parts.has(getReduceKey(column)));
    const rows = { ...view.rows, normalized: view.rows.normalized.map((scores) => (isReduced ? scores : null)), totals: parts.has(TOTALS) ? view.rows.totals : null };
    const algorithms = isReduced ? view.algorithms : view.algorithms.map((column) => ({ ...column, state: 'raw' }));
    const url = `${this.source}explain.json?${this.buildQuery(Boolean(this.today))}`;
    this.drawer ??= new ScoreDrawer(this);
    this.drawer.open({ view: { ...view, rows, algorithms }, url, isReduced }, cell.dataset.node ?? '', cell.dataset.plugin);
  }
}

/** @param {string} url */
const fetchJson = (url) => fetch(url).then((response) => (response.ok ? response.json() : null)).catch(() => null);

customElements.define('map-reduce', MapReduce);
