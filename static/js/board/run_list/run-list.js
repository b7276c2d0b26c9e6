// @ts-check
// Lists what happened in the run. An entry goes to its moment. See dashboard/board/run_list/.
// With `data-history`, it has the entries of one workload.
import { h, keyed, sentence, setProps, setText } from '../../dom.js';
import { revealEntry } from '../foot-scroll.js';
import { count } from '../../format.js';
import { morphInert } from '../../morph.js';

/** @import {ListEntry, RunListView} from '../../schemas.d.ts' */

const NOTHING = 'Nothing has happened yet.';

/** Return an entry's time if that is new, or without one its pause. @param {ListEntry} entry @param {ListEntry} [previous] */
function describeTime({ time, pause }, previous) {
  if (time) return time === previous?.time ? '' : time;
  return pause && `${pause} later`;
}

/** @param {ListEntry} entry @param {string} when @param {boolean} isCurrent */
function buildEntry({ text, detail, title }, when, isCurrent) {
  const props = { type: 'button', title: title.replaceAll('`', ''), 'aria-current': isCurrent && 'step' };
  return [
    h('small', { hidden: !when }, when),
    h('button', props, h('span', {}, sentence(text)), ' ', h('span', {}, sentence(detail))),
  ];
}

class RunList extends HTMLElement {
  /** @type {any} */ stepper = null;
  /** @type {ListEntry[]} */ entries = [];
  /** What is drawn, as JSON. */ drawn = '';
  /** The entry that the user has selected last. */ selected = '';
  note = h('p', { class: 'run-list-note' });
  earlier = h('button', { type: 'button', class: 'run-list-rest', hidden: true, onclick: () => this.goToEdge(0) });
  later = h('button', { type: 'button', class: 'run-list-rest', hidden: true, onclick: () => this.goToEdge(-1) });
  list = h('ol', { 'aria-label': 'What happened. Left and Right move between entries' });

  /** @returns {HTMLElement[]} */
  get buttons() {
    return [...this.list.querySelectorAll('button')];
  }

  /** @param {import('../../store.js').Store} _store @param {{stepper: unknown}} room */
  start(_store, { stepper }) {
    this.stepper = stepper;
    this.append(this.note, this.earlier, this.list, this.later);
    this.list.addEventListener('click', (/** @type {Event} */ { target }) => this.select(this.locate(target)));
    this.list.addEventListener('keydown', (/** @type {KeyboardEvent} */ event) => this.handleKey(event));
  }

  /** @param {any} state */
  update(state) {
    const isHistory = this.hasAttribute('data-history');
    const list = isHistory ? state.history?.run_list : state.run_list;
    if (!list) return void (this.drawn = '');
    const { entries: all, ...rest } = /** @type {RunListView} */ (list);
    const entries = all.filter((entry) => !(entry.is_later && state.hidesAnswers));
    const current = state.flags?.is_done ? '' : rest.current; // at the end of a run, no entry is marked
    const drawn = JSON.stringify([entries, rest, current]);
    if (drawn === this.drawn) return;
    const focusedId = this.entries[this.locate(document.activeElement)]?.id;
    Object.assign(this, { drawn, entries });
    keyed(
      this.list,
      entries,
      (/** @type {ListEntry} */ { id }) => id,
      () => h('li'),
      (/** @type {Element} */ item, /** @type {ListEntry} */ entry) => {
        const isOld = entry.seq < rest.chapter_seq;
        setProps(item, { 'data-tone': entry.tone, 'data-later': entry.is_later, 'data-old': isOld });
        const when = describeTime(entry, entries[entries.indexOf(entry) - 1]);
        morphInert(item, ...buildEntry(entry, when, entry.id === current));
      },
    );
    setText(this.note, entries.length ? rest.since && `Since ${rest.since}` : NOTHING);
    setText(this.earlier, `${count(rest.earlier)} earlier`);
    setText(this.later, `${count(rest.later)} later`);
    this.earlier.hidden = !rest.earlier;
    this.later.hidden = !rest.later || state.hidesAnswers;
    const stop = this.setTabStop(Math.max(0, entries.findIndex(({ id }) => id === (focusedId ?? rest.current))));
    if (focusedId) stop?.focus({ preventScroll: true });
    if (!isHistory) revealEntry(stop);
  }

  /** @param {EventTarget | null} target */
  locate(target) {
    return this.buttons.findIndex((button) => target instanceof Node && button.contains(target));
  }

  /** @param {number} place */
  setTabStop(place) {
    const { buttons } = this;
    buttons.forEach((button, at) => setProps(button, { tabindex: at === place ? 0 : -1 }));
    return buttons.at(place);
  }

  /** A frame has only the entries around its moment, so go to that of the first or the last. @param {0 | -1} edge */
  goToEdge(edge) {
    this.stepper.goTo(this.entries.at(edge)?.seq);
  }

  /** Go to an entry's first step, and then to each next one. On the board, placements begin with their heatmap. @param {number} place */
  select(place) {
    const entry = this.entries[place];
    if (!entry) return;
    const isAgain = entry.id === this.selected;
    this.selected = entry.id;
    const { stepper } = this;
    if (isAgain || !entry.placed || !stepper.store.state.zones) {
      return stepper.goTo((isAgain && entry.next_seq) || entry.seq);
    }
    const [workload, lastSeq] = entry.placed;
    stepper.goTo(lastSeq);
    stepper.enqueue(() => stepper.store.dispatch({ type: 'ui', ui: { selected: `workload:${workload}` } }));
  }

  /** @param {KeyboardEvent} event */
  handleKey(event) {
    const [from, last] = [this.locate(event.target), this.entries.length - 1];
    /** @type {Record<string, number>} */
    const targets = { ArrowLeft: from - 1, ArrowRight: from + 1, Home: 0, End: last };
    if (!(event.key in targets) || event.altKey || event.ctrlKey || event.metaKey) return;
    event.preventDefault();
    event.stopPropagation();
    if (this.entries[targets[event.key]]) this.setTabStop(targets[event.key])?.focus();
  }
}

customElements.define('run-list', RunList);
