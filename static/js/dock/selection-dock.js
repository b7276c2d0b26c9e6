// @ts-check
// The dock: what is selected on the board, and what can be done with it. It opens with the name, and the server's
// part follows.
import { isSaved } from '../address.js';
import { announce, h, icon, setProps, setText } from '../dom.js';
import { hasForecast } from '../forecast.js';
import { withKey } from '../keyboard.js';
import { morphInert } from '../morph.js';
import { focusItem, placeTabStops } from '../roving.js';
import { fetched, follow, isPlaying } from '../swap.js';
import { buildDrawnDock, buildHead, findBrick } from './drawn.js';
import { makeEdit } from './edits.js';

/** Return the query that names the event on screen. @param {any} state @returns {Record<string, string>} */
const describeMoment = ({ past, cluster }) => (past ? { at: cluster.seq } : {});

class SelectionDock extends HTMLElement {
  /** @type {any} */ store = null;
  /** @type {any} */ room = null;
  /** @type {HTMLElement} */ body = h('div', { class: 'dock-body' });
  selected = '';
  workload = '';
  turn = 0; // of the latest request, which outdates the others

  /** @param {import('../store.js').Store} store @param {{base: string}} room */
  start(store, room) {
    Object.assign(this, { store, room });
    setProps(this, { role: 'region', 'aria-label': 'Selection', tabindex: -1, hidden: true });
    const close = h('button', { class: 'button button-quiet button-icon dock-close', type: 'button' }, icon('cross'));
    setProps(close, { 'aria-label': 'Close', title: withKey('Close', 'Esc'), onclick: () => this.deselect() });
    this.append(this.body, close);
    this.addEventListener('click', (event) => this.handleClick(event));
    this.addEventListener('submit', (event) => this.handleScale(event));
    this.stayAboveFoot();
    if (isSaved) {
      store.addEventListener('painted', () => this.showDrawn());
      return;
    }
    /** @param {{seq: number}} cluster */
    const identifyMoment = ({ seq }) => `${seq} ${isPlaying(store.state)} ${store.state.hidesAnswers}`;
    follow(store, () => this.load(), identifyMoment);
  }

  /** On a phone, the timeline and the transport cover the bottom of the page. */
  stayAboveFoot() {
    const foot = document.querySelector('.foot');
    if (foot) new ResizeObserver(() => this.style.setProperty('--foot-h', `${foot.clientHeight}px`)).observe(foot);
  }

  /** @param {any} state */
  update(state) {
    const selected = state.ui.selected ?? '';
    this.toggleAttribute('data-before-run', !isSaved && hasForecast(state));
    if (selected === this.selected) return;
    this.selected = selected;
    this.turn += 1;
    if (selected) this.open();
    else this.close();
  }

  open() {
    const hasFocus = this.contains(document.activeElement);
    const isListedReplica = this.workload && this.findRow(this.selected);
    this.hidden = false;
    if (!isListedReplica) {
      this.workload = '';
      this.body.replaceChildren(buildHead(this.selected));
      if (hasFocus) this.focus({ preventScroll: true });
    }
    if (isSaved) return;
    this.ariaBusy = 'true';
    this.load();
  }

  close() {
    this.hidden = true;
    this.workload = '';
    this.body.replaceChildren();
  }

  deselect() {
    this.store.dispatch({ type: 'ui', ui: { selected: '' } });
  }

  /** @param {string} selection @returns {HTMLElement | null} */
  findRow(selection) {
    return this.body.querySelector(`[data-select="${CSS.escape(selection)}"]`);
  }

  async load() {
    const { selected, store } = this;
    if (!selected) return;
    this.turn += 1;
    const { turn } = this;
    const workload = this.workload || findBrick(selected)?.dataset.workload || '';
    const query = new URLSearchParams({ select: selected, workload, ...describeMoment(store.state) });
    const dock = (await fetched(`${this.room.base}dock/?${query}`))?.getElementById('dock');
    if (turn !== this.turn) return;
    const isNew = this.ariaBusy === 'true';
    this.ariaBusy = 'false';
    this.show(dock ?? h('div', {}, buildHead(selected, 'could not be loaded.')));
    if (isNew) this.introduce();
    this.workload = dock?.dataset.workload ?? '';
    const selection = { selected, workload: this.workload, nodes: JSON.parse(dock?.dataset.nodes ?? '{}') };
    store.dispatch({ type: 'part', part: { selection: this.workload ? selection : null } });
    if (dock?.dataset.room) this.loadRoom(dock.dataset.room);
  }

  /** Add how many more replicas fit, which takes a simulation. @param {string} address */
  async loadRoom(address) {
    const { turn, store } = this;
    if (isPlaying(store.state) || store.state.hidesAnswers) return;
    const page = await fetched(`${address}?${new URLSearchParams(describeMoment(store.state))}`);
    const [answer, place] = [page?.querySelector('#w-room a'), this.querySelector('.dock-room')];
    if (turn !== this.turn || !answer || !place) return;
    setText(place, ` · ${answer.textContent}`);
    setProps(place, { title: answer.getAttribute('title') });
  }

  showDrawn() {
    if (this.selected) this.show(buildDrawnDock(this.selected, this.store.state));
  }

  /** Lay the dock over the one that stands: the focus, a typed number and an open menu stay. @param {Element} dock */
  show(dock) {
    const focused = this.body.contains(document.activeElement) ? document.activeElement : null;
    const focusedRow = focused?.getAttribute('data-select');
    dock.querySelector('details')?.toggleAttribute('open', Boolean(this.querySelector('details[open]')));
    morphInert(this.body, ...dock.children);
    placeTabStops(this, focusedRow);
    if (focused && !this.contains(document.activeElement)) this.focus({ preventScroll: true });
  }

  introduce() {
    const row = this.findRow(this.selected);
    row?.scrollIntoView({ block: 'nearest' });
    if (row && document.activeElement === this) focusItem(row);
    announce(this.querySelector('h2')?.innerText);
  }

  /** @param {Event} event */
  handleClick({ target }) {
    const command = target instanceof Element && target.closest('[data-edit]')?.getAttribute('data-edit');
    if (command) this.edit({ command });
  }

  /** @param {Event} event */
  handleScale(event) {
    event.preventDefault();
    this.edit({ command: 'scale', replicas: this.querySelector('input')?.valueAsNumber });
  }

  /** A refused edit leaves the dock open. @param {{command: string, replicas?: number}} order */
  async edit(order) {
    const { selected, workload } = this;
    if (this.hasAttribute('data-editing')) return;
    this.toggleAttribute('data-editing', true);
    const isMade = await makeEdit(this.store, this.room, workload ? `workload:${workload}` : selected, order);
    this.toggleAttribute('data-editing', false);
    if (isMade && selected === this.selected) this.deselect();
  }
}

customElements.define('selection-dock', SelectionDock);
