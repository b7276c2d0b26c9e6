// @ts-check
// The board's left column: the cycle's pod above the three queues, joined by the moves between them.
import { isSaved } from '../address.js';
import { isMirror } from '../commands.js';
import { h, keyed, setProps, setText } from '../dom.js';
import { getPicture, hasForecast } from '../forecast.js';
import { count } from '../format.js';
import { getAskingRows } from '../guess.js';
import { morph, morphInert } from '../morph.js';
import { drawCyclePod, drawEarlierLabel } from '../queue/cycle-pod.js';
import { drawBrick, drawPod, drawWorkload, linkToTable, listSharedLines } from '../queue/pod-card.js';
import { WorkloadIndex } from '../board/picture/workload-index.js';
import { getShownCycle, hasFirstFrame, isDockOpen, showsPicture } from '../shown-cycle.js';
import { startFlights } from '../board/stage/flight.js';
import { isPlaying } from '../swap.js';
import { Arrivals } from './lane-arrivals.js';
import { WORDS } from './queue-words.js';
import { walkCards } from './walk.js';

/** @typedef {import('../queue/pod-card.js').Context} Context */
/** @typedef {{key: string, kind?: string, parts: Element[]}} Entry */

const EXITS = { active: 'Pop', backoff: 'backoff ends', unschedulable: 'the cluster changes' };
const EARLY_EXIT = 'Pop, skipping ActiveQ';
/** @type {Record<string, string>} what an empty queue is for */
const PURPOSES = {
  backoff: 'A pod waits here before its next attempt.',
  unschedulable: 'A pod that fits no node waits here for a change.',
};
const MAX_BRICKS = 24; // a longer queue has one brick for each workload

/** @param {string} text */
const createArrow = (text) => h('p', { class: 'queue-arrow', 'aria-hidden': 'true' }, `↑ ${text}`);

/** @param {keyof EXITS} name @param {string} base */
function createBox(name, base) {
  const size = h('span', { class: 'queue-lane-count' });
  const list = h('ul');
  const heading = h('h2', {}, h('a', { href: `${base}queue/#lane-${name}` }, WORDS[name]), ' ', size);
  return {
    name,
    size,
    list,
    exit: createArrow(EXITS[name]),
    root: h('div', { class: 'queue-box', 'data-lane': name }, heading, list),
  };
}

class QueueColumn extends HTMLElement {
  /** @type {any} */
  store = null;
  base = '';
  /** Whether a Run has opened the boxes. They stay open after its end, until the next forecast or a Restart. */
  isOpened = false;
  /** The event at which nothing was left to step. A replay asks for a run there, which does nothing. */
  doneSeq = 0;
  /** @type {unknown[]} */
  drawn = [];
  /** @type {ReturnType<createBox>[]} */
  boxes = [];
  arrivals = new Arrivals();
  pod = h('div', { class: 'cycle-pod', role: 'group' });
  failure = createArrow('it fits no node');
  notes = h('p', { class: 'queue-notes' });
  index = new WorkloadIndex();

  /** @param {import('../store.js').Store} store @param {{base: string}} room */
  start(store, { base }) {
    Object.assign(this, { store, base });
    this.boxes = [createBox('active', base), createBox('backoff', base), createBox('unschedulable', base)];
    this.append(
      h('div', { class: 'queue-loop' }, this.pod, this.boxes.flatMap((box) => [box.exit, box.root]), this.failure),
      this.notes,
      this.index.root,
    );
    this.addEventListener('click', (event) => this.handleClick(event));
    this.addEventListener('keydown', (event) => walkCards(this, event));
    startFlights(store);
  }

  /** @param {any} state */
  update(state) {
    const { lanes, cluster, ui } = state;
    const cycle = state.cycle?.outcome === 'open' ? state.cycle : getShownCycle(state);
    const question = getAskingRows(state)?.question ?? (hasFirstFrame(state) ? state.step_rows.next_cycle : null);
    const waiting = !question && !state.hidesAnswers && (!showsPicture(state) || isDockOpen(state)) &&
      state.stage?.waiting;
    const hint = describeIdle(state);
    const form = this.chooseForm(state);
    const isEarlier = Boolean(cycle && !question && state.stage?.is_earlier);
    this.index.draw(form === 'cards' ? null : getPicture(state));
    setProps(this, { 'data-form': form });
    const inputs = [lanes, cluster, cycle, isEarlier, question, waiting, hint, form, ui.selected, ui.openWorkload];
    if (inputs.every((input, index) => input === this.drawn[index])) return;
    this.drawn = inputs;
    this.drawCycle(cycle, question, waiting, hint, isEarlier);
    this.drawQueues(state, form === 'bricks');
    const [moved] = this.arrivals.of(lanes);
    if (moved && !isPlaying(state)) this.reveal(moved);
  }

  /** Beside the picture, the workloads have the room of empty queues until a Run opens those. @param {any} state */
  chooseForm(state) {
    if (state.flags?.is_done) this.doneSeq = state.cluster.seq;
    if (isPlaying(state)) this.isOpened ||= state.cluster.seq !== this.doneSeq;
    else if (state.flags?.is_at_start || hasForecast(state)) this.isOpened = false;
    if (!showsPicture(state)) return 'cards';
    return this.isOpened ? 'bricks' : 'folded';
  }

  /** @param {any} state @param {boolean} hasBricks */
  drawQueues({ lanes, cluster, ui }, hasBricks) {
    const byName = Object.fromEntries(lanes.map((/** @type {any} */ lane) => [lane.name, lane]));
    const context = {
      base: this.base,
      lane: '',
      nowUs: cluster.now_us,
      selected: ui.selected,
      showsPriority: lanes.flatMap(listCards).some((/** @type {any} */ card) => card.priority),
    };
    const listLane = (/** @type {string} */ lane) => {
      if (hasBricks && lane !== 'gated') return listBricks(byName[lane], { ...context, lane });
      return listEntries(byName[lane], { ...context, lane }, ui.openWorkload);
    };
    for (const { name, size, list } of this.boxes) {
      setText(size, count(byName[name].count));
      const hasGated = name === 'unschedulable' && byName.gated.count > 0;
      const entries = hasGated && !byName[name].count ? [] : listLane(name);
      if (hasGated) entries.push(buildGatedHeading(byName.gated.count), ...listLane('gated'));
      drawEntries(list, entries);
    }
    morph(this.notes, ...listNotes(byName.gated.count, cluster.pods_foreign, context));
  }

  /** Scroll a pod's queue to it, but not the page. ActiveQ keeps its next pod in view. @param {string} key */
  reveal(key) {
    const card = this.querySelector(`[data-lane]:not([data-lane=active]) [data-key="${CSS.escape(key)}"]`);
    const list = card?.closest('ul');
    if (card && list) list.scrollTop += card.getBoundingClientRect().bottom - list.getBoundingClientRect().bottom;
  }

  /**
   * @param {any} cycle @param {any} question about the next cycle, in place of one
   * @param {any} waiting the pod whose verdicts the nodes have, in place of one @param {string} hint @param {boolean} isEarlier
   */
  drawCycle(cycle, question, waiting, hint, isEarlier) {
    const hasFailed = cycle?.outcome === 'unschedulable' && cycle.evaluated > 0 && !cycle.feasible;
    const other = question ? { pod: question.pod.key, needs: question.needs } : waiting;
    const shown = other ? { number: 0, attempt: 0, ...other } : cycle;
    const parts = shown ? drawCyclePod(shown, this.base) : [hint];
    const label = waiting ? h('p', { class: 'cycle-pod-when' }, 'Waiting ') : isEarlier ? drawEarlierLabel(cycle) : '';
    morph(this.pod, label, ...parts);
    setProps(this.pod, {
      'data-empty': !shown,
      'data-next': Boolean(question),
      'data-earlier': isEarlier || Boolean(waiting),
      'aria-label': question ? 'Pod of the next cycle' : waiting ? 'Pod that waits' : 'Pod of the shown cycle',
    });
    const isPopped = Boolean(cycle) && !isEarlier && !cycle.is_own; // the pods of the user's scheduler are in no queue
    const isEarly = isPopped && Boolean(cycle.is_from_backoff);
    const [active, backoff] = this.boxes;
    setProps(active.exit, { 'data-taken': isPopped && !isEarly && !hasFailed });
    setProps(backoff.exit, { 'data-taken': isEarly });
    setText(backoff.exit, `↑ ${isEarly ? EARLY_EXIT : EXITS.backoff}`);
    setProps(this.failure, { 'data-taken': !isEarlier && hasFailed });
  }

  /** Open or close a workload. @param {MouseEvent} event */
  handleClick({ target }) {
    const card = target instanceof Element && target.closest('.pod-card[data-workload]');
    if (!card) return;
    const openWorkload = card.ariaExpanded === 'true' ? '' : card.getAttribute('data-workload');
    this.store.dispatch({ type: 'ui', ui: { openWorkload } });
  }
}

/** A queue is one tab stop, and the arrows reach its other cards. @param {HTMLElement} list @param {Entry[]} entries */
function drawEntries(list, entries) {
  const first = entries.find(({ parts }) => parts[0].matches('.pod-card'));
  first?.parts[0].setAttribute('tabindex', '0');
  keyed(
    list,
    entries,
    (/** @type {Entry} */ entry) => entry.key,
    (/** @type {Entry} */ entry) => h('li', { class: entry.kind }),
    (/** @type {Element} */ item, /** @type {Entry} */ entry) => morphInert(item, ...entry.parts),
  );
}

/** The scheduler keeps gated pods with the unschedulable ones, but counts them apart. @param {number} pods @returns {Entry} */
const buildGatedHeading = (pods) => ({
  key: 'gated',
  kind: 'queue-gated',
  parts: [h('p', {}, `${count(pods)} gated`)],
});

/** @typedef {{count: number, cards: any[], workloads?: any[]}} Lane */

/** @param {Lane} lane */
const listCards = ({ cards, workloads = [] }) => [...cards, ...workloads.flatMap((workload) => workload.cards)];

/** Return the words of the box above the queues, while it has no pod. @param {any} state */
function describeIdle(state) {
  if (!state.flags?.is_done || !state.cluster.node_count || isSaved) return 'No pod in a cycle';
  const hasZones = state.zones.some((/** @type {{name: string}} */ zone) => zone.name);
  const things = [state.cluster.pod_count > 0 && 'workload', 'node', hasZones && 'zone'].filter(Boolean);
  return `Select a ${new Intl.ListFormat('en-GB', { type: 'disjunction' }).format(things)} to try a change.`;
}

/** @param {Lane} lane @param {Context} context */
function chooseCaption(lane, context) {
  if (!lane.count) return PURPOSES[context.lane];
  return context.lane === 'active' && context.showsPriority && !lane.workloads ? 'priority' : '';
}

/** What holds for every pod of a queue is said once, above them. @param {Lane} lane @param {Context} context @param {string} openWorkload @returns {Entry[]} */
function listEntries(lane, context, openWorkload) {
  const isWhole = lane.cards.length === lane.count;
  const said = context.lane === 'unschedulable' && isWhole ? listSharedLines(lane.cards, context) : [];
  const entries = listPodEntries(lane, { ...context, said }, openWorkload);
  const caption = chooseCaption(lane, context);
  if (caption) return [{ key: 'caption', parts: [h('p', { class: 'queue-caption' }, caption)] }, ...entries];
  if (!said.length) return entries;
  const lines = said.toReversed().map((line, at) =>
    h('span', { class: 'pod-card-why', title: line }, at ? line : `All: ${line}`)
  );
  return [{ key: 'shared', parts: [h('p', { class: 'queue-shared' }, lines)] }, ...entries];
}

/** @param {Lane} lane @param {Context} context @param {string} openWorkload @returns {Entry[]} */
function listPodEntries({ count: pods, cards, workloads }, context, openWorkload) {
  const presentPod = (/** @type {any} */ card) => ({ key: card.key, parts: [drawPod(card, context)] });
  if (!workloads) return cards.map(presentPod);
  const entries = workloads.map((workload) => {
    if (workload.count === 1) return presentPod(workload.cards[0]);
    return {
      key: `${context.lane} ${workload.key}`,
      parts: drawWorkload(workload, context, workload.key === openWorkload),
    };
  });
  return [...entries, ...linkToRest(pods, workloads, context)];
}

/** @param {Lane} lane @param {Context} context @returns {Entry[]} */
function listBricks({ count: pods, cards, workloads = [] }, context) {
  const groups = pods > MAX_BRICKS ? workloads : cards.map((card) => ({ key: card.key, count: 1, cards: [card] }));
  const entries = groups.map((group) => ({
    key: `brick ${group.key}`,
    kind: 'queue-brick',
    parts: [drawBrick(group.cards[0], context, group.count)],
  }));
  return [...entries, ...linkToRest(pods, groups, context)];
}

/** @param {number} pods @param {{count: number}[]} listed @param {Context} context @returns {Entry[]} */
function linkToRest(pods, listed, context) {
  const unlisted = listed.reduce((left, group) => left - group.count, pods);
  return unlisted ? [{ key: `more ${context.lane}`, parts: [linkToTable(unlisted, context)] }] : [];
}

/** @param {number} gated @param {number} foreign @param {Context} context */
function listNotes(gated, foreign, context) {
  const notes = [];
  if (gated) {
    notes.push(h('span', { class: 'queue-narrow' }, linkToTable(gated, { ...context, lane: 'gated' }, 'gated')));
  }
  if (foreign) notes.push(linkToTable(foreign, { ...context, lane: 'foreign' }, 'for other schedulers'));
  if (isMirror()) notes.push('The queues are inferred.');
  return notes;
}

customElements.define('queue-column', QueueColumn);
