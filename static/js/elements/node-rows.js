// @ts-check
// One row per node, from its pods to its score. This element decides which view is shown, and answers clicks; rows/picture.js draws it.
import { isSaved } from '../address.js';
import { followEditPicture } from '../change/loader.js';
import { EditPictureView, getEditPicture } from '../change/picture.js';
import { isMirror, send } from '../commands.js';
import { h, reducedMotion, sentence, setProps } from '../dom.js';
import { hasForecast, mayDrawForecast } from '../forecast.js';
import { askWithStatus } from '../parts.js';
import { count } from '../format.js';
import { getAskingRows, getGuess } from '../guess.js';
import { lostTasks } from '../lost-tasks.js';
import { morph } from '../morph.js';
import { RowMenu } from '../rows/actions.js';
import { ScoreDock } from '../rows/dock.js';
import { describeSelection } from '../rows/head.js';
import { PAGE_ROWS } from '../rows/lines.js';
import { RowsLoader } from '../rows/loader.js';
import { listLeading, listNodes, overlayPreview, overlayProgress } from '../rows/overlays.js';
import { WINNER, getTaskKey, listParts } from '../rows/parts.js';
import { RowsPicture } from '../rows/picture.js';
import { Replay } from '../rows/replay.js';
import { endsWithPicture, getFlipKey, getShownCycle } from '../shown-cycle.js';
import { getDisplayedCycle, getPreview } from '../weights.js';
import { WeightFields, buildFixedWeight, setDraft } from './weight-fields.js';

/** @typedef {import('../rows/types.js').RowsView} RowsView */

/** What a user has opened. A step closes it. */
const CLOSED = { group: '', limit: PAGE_ROWS, isToday: false };

/** @param {string} text @param {() => void} onclick */
const buildLink = (text, onclick) => h('button', { class: 'rows-link', type: 'button', onclick }, text);

export class NodeRows extends HTMLElement {
  static measures = true;

  /** @type {any} the board's state, or a lesson's stand-in for it */ state = null;
  /** @type {import('../store.js').Store | undefined} */ store;
  /** @type {WeightFields | undefined} */ fields;
  /** @type {import('../rows/types.js').Scene | undefined} */ scene;
  /** @type {unknown[]} what the picture was drawn from */ inputs = [];
  base = '';
  position = '';
  opened = CLOSED;
  isGradual = false;
  loader = new RowsLoader(() => this.render());
  replay = new Replay(() => this.render());
  picture = /** @type {RowsPicture} */ ({});
  dock = /** @type {ScoreDock} */ ({});
  menu = /** @type {RowMenu} */ ({});
  edit = new EditPictureView();
  notes = h('p', { class: 'rows-notes' });
  search = h('input', { class: 'input rows-find', type: 'search', placeholder: 'Find a node', 'aria-label': 'Find a node', hidden: true });

  connectedCallback() {
    this.picture = new RowsPicture(this, () => this.render());
    this.dock = new ScoreDock(this.picture, (selection) => this.select(selection));
    this.menu = new RowMenu(this, (command) => send(this.store, this.base, command));
    this.picture.tools.append(...this.querySelectorAll('#board-edit'), this.search);
    this.picture.grid.after(...this.querySelectorAll('.rows-empty'));
    this.picture.root.append(this.edit.root);
    this.picture.body.addEventListener('click', (/** @type {MouseEvent} */ event) => this.handleClick(event));
    this.search.oninput = () => this.find(this.search.value);
    this.placeNotes(false);
  }

  /** @param {import('../store.js').Store} store @param {{base: string}} page */
  start(store, { base }) {
    Object.assign(this, { store, base, fields: new WeightFields(this, store, base) });
    followEditPicture(store, base);
    askWithStatus(() => (mayDrawForecast(store.state) ? [this.locateForecast(store.state.cluster.seq)] : []));
  }

  /** @param {number} seq */
  locateForecast(seq) {
    return `${this.base}edits/forecast/rows.json?at=${seq}`;
  }

  /**
   * Show a view that no step changes.
   * @param {RowsView} view @param {string} base where its `node-rows.json` and `explain.json` are @param {number} [seq] the event to ask them about
   */
  show(view, base = '', seq) {
    Object.assign(this, { base, position: '' });
    this.update({ cycle: { node_rows: view }, cluster: { seq }, past: Boolean(seq), ui: this.state?.ui ?? {}, upto: view.attempt?.phase });
  }

  /** @param {string} find part of a node's name */
  find(find) {
    if (this.store) this.store.dispatch({ type: 'ui', ui: { find } });
    else this.update({ ...this.state, ui: { find } });
  }

  /** @param {any} state */
  update(state) {
    const { cycle, step_rows: stepRows, cluster, ui, upto, progress } = state;
    const position = `${cluster.seq} ${upto} ${Boolean(getAskingRows(state))}`;
    const inputs = [cycle, stepRows, position, progress, ui.find, ui.picked, getShownCycle(state), state.isReplaying, state.forecastSeq, state.editPicture, state.hidesAnswers, getAskingRows(state), state.guess, this.fields?.version];
    const previous = this.state?.cycle;
    this.state = state;
    if (inputs.every((input, at) => input === this.inputs[at])) return;
    this.inputs = inputs;
    if (position !== this.position) {
      this.position = position;
      this.opened = isMirror() ? { ...this.opened, isToday: false } : CLOSED;
      this.isGradual = state.byPhase && Boolean(this.scene?.view.attempt) && cycle?.number === previous?.number && !reducedMotion();
      if (cycle !== previous || getAskingRows(state)) this.dock.dialog.close();
      if (cluster.wanted !== 'running') requestAnimationFrame(() => this.picture.revealResult());
    }
    this.render();
  }

  /** @param {Partial<typeof CLOSED>} change */
  open(change) {
    this.opened = { ...this.opened, ...change };
    this.isGradual = false;
    this.dock.dialog.close();
    if (this.store && change.isToday) setDraft(this.store, null);
    this.render();
  }

  /** Swap the last cycle and the nodes as they are now. */
  flip() {
    if (!this.store) return;
    const key = getFlipKey(this.state);
    this.opened = CLOSED;
    setDraft(this.store, null);
    this.store.dispatch({ type: 'ui', ui: { flippedAt: this.state.ui.flippedAt === key ? null : key } });
  }

  /** Return the state's own view, or the one that the user has asked the server for. @returns {RowsView} */
  loadView() {
    const { cycle, step_rows: stepRows, cluster, ui, upto } = this.state;
    const { group, limit, isToday } = this.opened;
    const asking = getAskingRows(this.state);
    const shown = !(stepRows || endsWithPicture(this.state)) || getShownCycle(this.state) ? 'cycle' : 'nodes';
    const of = asking ? 'question' : shown;
    const own = asking ?? (of === 'cycle' ? cycle.node_rows : stepRows);
    if (!own) return this.loadEndRows();
    if (isSaved && !isToday) return own;
    const preview = own.is_grouped && this.store && !asking && getPreview(this.state);
    const asked = Object.entries({ pod: ui.picked, q: own.is_grouped && ui.find?.trim(), group, version: isToday && 'today' }).filter(([, value]) => value);
    if (preview) asked.push(...listLeading(preview, own.nodes.length + (group ? PAGE_ROWS : 0)).map((name) => /** @type {[string, string]} */ (['node', name])));
    if (of === 'nodes' && !ui.picked && !own.is_grouped && hasForecast(this.state)) {
      return this.loader.get(this.locateForecast(cluster.seq), `forecast ${cluster.seq}`) ?? own;
    }
    if (!asked.length || !this.base) {
      this.loader.answer = null;
      return own;
    }
    const query = new URLSearchParams([...asked, ...Object.entries({ of, limit, at: cluster.seq, upto }).filter(([, value]) => value)]);
    return this.loader.get(`${this.base}node-rows.json?${query}`, `${of} ${ui.picked} ${isToday}`) ?? own;
  }

  /** Return the nodes after a run's last cycle, of which the state has only the cycle. @returns {RowsView} */
  loadEndRows() {
    const { cycle, cluster, ui, editPicture } = this.state;
    const query = new URLSearchParams({ at: cluster.seq, pod: ui.picked, q: ui.find.trim(), group: this.opened.group, limit: String(this.opened.limit) });
    const { version, is_grouped: isGrouped, resources } = cycle.node_rows;
    const loaded = isSaved ? null : this.loader.get(`${this.base}node-rows.json?${query}`, `end ${cluster.seq} ${ui.picked}`);
    return loaded ?? (editPicture.nodes ? { title: '', version, resources, is_grouped: isGrouped, is_classic: false, nodes: [], groups: [] } : cycle.node_rows);
  }

  /** Draw what lies between cycles, and return the view without the rows that this replaces. @param {RowsView} view @returns {RowsView} */
  drawEditPicture(view) {
    const picture = view.attempt || view.question ? null : getEditPicture(this.state);
    const hasNodes = Boolean(picture?.nodes || picture?.is_zoned);
    this.edit.draw(picture, view, this.state, this.base);
    if (hasNodes !== this.hasAttribute('data-zones')) this.placeNotes(hasNodes);
    this.toggleAttribute('data-zones', hasNodes);
    if (!picture || !hasNodes) return view;
    const about = picture.moment === 'forecast' ? 'Forecast: when the run ends' : '';
    return { ...view, title: picture.title ?? '', about, is_grouped: true, nodes: [], groups: [] };
  }

  /** The zones leave room for the notes in the title's line. @param {boolean} isAbove */
  placeNotes(isAbove) {
    const focused = this.notes.querySelector(':focus');
    if (isAbove) this.picture.tools.append(this.notes);
    else this.querySelector('.rows-foot')?.prepend(this.notes);
    if (focused) queueMicrotask(() => this.notes.querySelector('button')?.focus({ preventScroll: true }));
  }

  render() {
    if (!this.state) return;
    const { cycle, cluster, progress, ui, isReplaying } = this.state;
    let view = this.drawEditPicture(this.loadView());
    if (cluster.is_early_pop_off && !this.opened.isToday) view = { ...view, version: `${view.version}, Early Pop off` };
    const isOwn = Boolean(this.store && cycle) && view.attempt?.number === cycle.number && !this.opened.isToday;
    const preview = isOwn && getPreview(this.state);
    const isScoring = isOwn && progress?.cycle === cycle.number && cycle.outcome === 'open';
    if (preview) view = overlayPreview(view, preview, view.is_grouped && !ui.find);
    else if (isScoring) view = overlayProgress(view, cycle);
    const parts = view.scores ? [...listParts(view.scores), ...(isScoring ? view.scores.tasks.map(getTaskKey) : [])] : [];
    const isPassing = cluster.wanted === 'running' || Boolean(isReplaying);
    this.scene = this.picture.draw(view, this.replay.advance([...new Set(parts)], this.isGradual && !isPassing), {
      isPassing,
      hidesAnswers: this.state.hidesAnswers,
      guess: getGuess(this.state, view.question ?? view.attempt),
      buildWeight: (column) => (isOwn && this.fields ? this.fields.build(column) : buildFixedWeight(column)),
      getAllScores: isOwn && this.opened.group === 'passed' ? () => /** @type {any} */ (getDisplayedCycle(this.state)) : null,
    });
    this.dock.markCell();
    this.fields?.syncValues();
    setProps(this.search, { hidden: !view.is_grouped || isSaved || !(this.store || view.is_pod_page) });
    if (this.search !== document.activeElement) this.search.value = ui.find ?? '';
    const hasWeights = isOwn && this.scene.layout.mode === 'scores' && this.scene.parts.has(WINNER);
    setProps(this, { 'data-cycle': isOwn && cycle.number, 'data-phase': view.attempt?.phase, 'data-weights': hasWeights, 'data-loading': this.loader.isLoading });
    morph(this.notes, ...this.buildNotes(this.scene));
  }

  /** @param {import('../rows/types.js').Scene} scene */
  buildNotes({ view, parts }) {
    const { cycle, step_rows: stepRows, ui } = this.state;
    const { isToday } = this.opened;
    if (this.loader.answer?.hasFailed) return ['These rows could not be loaded. ', buildLink('Retry', () => this.retry())];
    if (view.is_pod_page) return [describeSelection(view)];
    const limits = isSaved && view.is_grouped && (view.attempt || !this.state.editPicture?.is_zoned) ? ['This file has only these rows. '] : [];
    if (!cycle || ui.picked || view.question) return limits;
    const flip = () => this.flip();
    if (!view.attempt) return [...limits, buildLink(`Show cycle ${count(cycle.run_number)}`, flip)];
    const notes = stepRows || endsWithPicture(this.state) ? [`The nodes as cycle ${count(cycle.run_number)} found them. `, buildLink('Show them now', flip), ' '] : [];
    if (view.attempt.passed === 0 && !cycle.is_own && !view.preemption?.nominated && this.store && !isSaved && !this.state.hidesAnswers) notes.push(h('a', { href: `${this.base}pods/${cycle.pod}/` }, 'See suggested fixes'));
    const { today, version } = cycle.node_rows.scores ?? {};
    if (today && parts.has(WINNER) && !view.scores?.leaders) {
      notes.push(...sentence(today.sentence), ' ');
      if (today.has_scores && this.base) notes.push(buildLink(isToday ? `Back to ${version}` : `See this cycle in ${today.version}`, () => this.open({ isToday: !isToday })), ' ');
    }
    return [...limits, ...notes, lostTasks(cycle)].filter(Boolean);
  }

  retry() {
    this.loader.answer = null;
    this.render();
  }

  /** @param {MouseEvent} event */
  handleClick(event) {
    const target = /** @type {HTMLElement} */ (event.target);
    const cell = target.closest('[data-action]');
    if (!(cell instanceof HTMLElement) || !this.scene || !this.base) return;
    const { action, group, plugin } = cell.dataset;
    if (action === 'guess') return this.guess(cell.parentElement?.dataset.node ?? '');
    if (action === 'group') return this.open({ group: group === this.opened.group ? '' : group, limit: PAGE_ROWS });
    if (action === 'more') return this.open({ limit: 2 * this.opened.limit });
    const node = listNodes(this.scene.view).find(({ name }) => name === cell.parentElement?.dataset.node);
    if (!node) return;
    if (action === 'score' || action === 'filters') this.select({ node: node.name, action, plugin });
    else if (action === 'node') this.menu.showNode(cell, node, this.isCordoned(node.name));
    else if (action === 'victims') this.menu.showPods(cell, `Victims on ${node.name}`, node.bar.pods.filter(({ key }) => node.preemption?.victims.includes(key)), node.preemption?.text.split('; '));
    else this.openPods(cell, node, target.closest('[data-pod]')?.getAttribute('data-pod'));
  }

  /** @param {string} node "" for no node */
  guess(node) {
    this.store?.dispatch({ type: 'part', part: { guess: { question: this.scene?.view.question, node } } });
  }

  /** @param {import('../rows/dock.js').Selection} selection */
  select(selection) {
    if (this.scene) this.dock.show(selection, this.scene, this.locateExplanation());
    this.dispatchEvent(new Event('docked'));
  }

  /** @param {HTMLElement} cell @param {import('../rows/types.js').NodeRow} node @param {string | null | undefined} clicked */
  openPods(cell, { name, bar }, clicked) {
    const attempt = this.scene?.view.attempt;
    const hasIncoming = attempt && (clicked || cell.querySelector('[data-state=placed]'));
    const pods = hasIncoming ? [...bar.pods, attempt.pod] : bar.pods;
    this.menu.showPods(cell, `Pods on ${name}`, pods.filter(({ key }) => !clicked || key === clicked));
  }

  /** A cycle's row may be older than the node. @param {string} node */
  isCordoned(node) {
    /** @type {{tiles: {name: string, state: string}[]}[]} */ const zones = this.state.map?.groups ?? [];
    return zones.some(({ tiles }) => tiles.some(({ name, state }) => name === node && state === 'cordoned'));
  }

  locateExplanation() {
    const query = new URLSearchParams({ ahead: '1' });
    if (this.opened.isToday) query.set('version', 'today');
    if (this.state.past) query.set('at', this.state.cluster.seq);
    return `${this.base}${this.store ? `cycles/${this.scene?.view.attempt?.number}/` : ''}explain.json?${query}`;
  }
}

customElements.define('node-rows', NodeRows);
