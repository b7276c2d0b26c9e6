// @ts-check
// What the last step did and what the next one will do; at the end, how things stand. See common/_step_bar.html.
import { isMirror, send } from '../commands.js';
import { announce, sentence, setProps, setText } from '../dom.js';
import { morph } from '../morph.js';
import { fetchWithRetry } from '../retry.js';
import { getShownCycle } from '../shown-cycle.js';
import { describePosition } from '../stepper.js';
import { isPlaying } from '../swap.js';
import { untilWords } from '../until.js';
import { waitOf, waitWords } from '../waiting.js';

const PICTURE_MS = 80; // the picture goes first: the browser and the server may share their cores
const UNKNOWN = { last: 'Unknown.', next: 'Unknown: the server did not answer.' };
const PAGE_WAITS = ['Page', 'Not current. It is updated when the run stops.'];

/** A page that is only being read does not make the server predict a large cluster's next step. @param {any} state */
function buildQuery(state) {
  const query = describePosition(state);
  if (!document.documentElement.dataset.timeline && !state.command.seq) query.set('quick', '1');
  const hasEnded = state.endSeq === state.cluster.seq || state.cluster.wanted_reason;
  if (!hasEnded) query.set('thrifty', '1');
  return query;
}

/** @param {any} state */
const identifyPosition = (state) => `${state.cluster.seq} ${state.link.since} ${buildQuery(state)}`;

/** On the board, the sentence on a cycle arrives with its picture. @param {any} state */
function getHeadline(state) {
  const cycle = getShownCycle(state);
  if (!cycle) return '';
  const text = cycle.headline || cycle.sentence;
  return state.step_rows && !isPlaying(state) ? `Earlier, in cycle ${cycle.number}: ${text}` : text;
}

/** Return what a step did besides the cycle that has the headline. @param {any} state @param {string} last */
function describeRest(state, last) {
  const cycle = getShownCycle(state);
  if (!cycle) return '';
  if (state.step_rows) return last && `Last: ${last}`;
  const sentences = last.split(/(?<=\.) /);
  const told = sentences.findIndex((text) => text.includes(`\`${cycle.pod}\``));
  return sentences.filter((_, index) => index !== told).join(' ');
}

class StepBar extends HTMLElement {
  /** @type {any} */
  store = null;
  base = '';
  isLoading = false;

  /** @param {import('../store.js').Store} store @param {{base: string}} room */
  start(store, { base }) {
    Object.assign(this, { store, base });
    this.querySelector('[data-when=timer]')?.addEventListener('click', () => send(store, base, { command: 'advance' }));
  }

  /** @param {any} state */
  update(state) {
    const { step, past, cluster } = state;
    const isRunning = !past && cluster.wanted === 'running';
    const isStale = !isRunning && step?.position !== identifyPosition(state);
    const isUnderWay = state.isMoving || (!past && state.command.seq > cluster.seq);
    if (isStale && !state.command.pending) this.load();
    setProps(this, { 'aria-busy': String(Boolean(isStale || isUnderWay)), 'data-past': past });
    const isDone = !isRunning && !past && step?.is_done;
    /** @type {Record<string, unknown>} */
    const conditions = { past, done: isDone, problems: isDone && step.has_problems, timer: isDone && step.has_timer };
    for (const offer of this.querySelectorAll('[data-when]')) {
      const isHidden = !conditions[offer.getAttribute('data-when') ?? ''];
      if (isHidden && offer.contains(document.activeElement)) document.getElementById('page')?.focus({ preventScroll: true });
      offer.toggleAttribute('hidden', isHidden);
    }
    const headline = getHeadline(state);
    this.toggleAttribute('data-headline', Boolean(headline));
    if (headline) this.drawLine('step-last', ['Last', headline]);
    if (isRunning) this.drawRun(state, headline);
    else if (step && !isStale) this.drawStep(state, headline);
    if (state.isPageWaiting && isPlaying(state)) this.drawLine('step-next', PAGE_WAITS);
  }

  /** @param {any} state @param {string} headline */
  drawStep(state, headline) {
    const { last, next, progress, is_done: isDone } = state.step;
    if (!headline) this.drawLine('step-last', ['Last', last || 'This is the start.']);
    this.drawNotes(describeRest(state, last), progress);
    this.drawLine('step-next', [isDone ? 'End' : 'Next', next]);
  }

  /** @param {any} state @param {string} headline */
  drawRun(state, headline) {
    const goals = untilWords(state.cluster);
    const wait = waitOf(state);
    const goal = goals.length ? `Running until ${goals.join(', or until ')}.` : 'Running.';
    if (!headline) this.drawLine('step-last', ['Now', goal]);
    this.drawNotes(headline && goal, state.progress_line);
    this.drawLine('step-next', wait ? ['Next', `${waitWords(wait, state.cluster.start_us)} Step skips the wait.`] : ['', '']);
  }

  /** @param {...string} notes */
  drawNotes(...notes) {
    const text = notes.filter(Boolean).join(' ');
    morph(this.querySelector('#step-notes'), ...(text ? sentence(text) : []));
  }

  /** @param {string} id @param {string[]} parts a label and a text */
  drawLine(id, [label, text]) {
    const line = /** @type {HTMLElement} */ (this.querySelector(`#${id}`));
    line.style.setProperty('--letters', String(text.length));
    setText(line.firstElementChild, label);
    morph(line.lastElementChild, ...sentence(text));
  }

  async load() {
    if (this.isLoading) return;
    this.isLoading = true;
    await new Promise((resolve) => setTimeout(resolve, PICTURE_MS));
    const { state } = this.store;
    const response = await fetchWithRetry(`${this.base}step.json?${buildQuery(state)}`).catch(() => null);
    const step = response?.ok ? await response.json().catch(() => UNKNOWN) : UNKNOWN;
    this.isLoading = false;
    const isFollowing = state.isReplaying || (!state.past && isMirror());
    const isNews = state.step ? state.step.last !== step.last || state.step.next !== step.next : state.command.seq > 0;
    if (isNews && !isFollowing) announce(`${getHeadline(state) || step.last} ${describeRest(state, step.last)} Next: ${step.next}`.replaceAll('`', ''));
    this.store.dispatch({ type: 'part', part: { step: { ...step, position: identifyPosition(state) } } });
  }
}

customElements.define('step-bar', StepBar);
