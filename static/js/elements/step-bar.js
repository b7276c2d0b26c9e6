// @ts-check
// What the last step did and what the next one will do; at the end, how things stand. See common/_step_bar.html.
import { isMirror, send } from '../commands.js';
import { announce, sentence, setProps, setText } from '../dom.js';
import { morph } from '../morph.js';
import { fetchWithRetry } from '../retry.js';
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
  return query;
}

/** @param {any} state */
const identifyPosition = (state) => `${state.cluster.seq} ${state.link.since} ${buildQuery(state)}`;

class StepBar extends HTMLElement {
  static aside = true;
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
    if (isRunning) this.drawRun(state);
    else if (step && !isStale) this.draw(['Last', step.last || 'This is the start.'], [step.is_done ? 'End' : 'Next', step.next]);
  }

  /** @param {any} state */
  drawRun(state) {
    const goals = untilWords(state.cluster);
    const wait = waitOf(state);
    const goal = goals.length ? `Running until ${goals.join(', or until ')}.` : 'Running.';
    this.draw(['Now', goal], wait ? ['Next', `${waitWords(wait, state.cluster.start_us)} Step skips the wait.`] : ['', '']);
  }

  /** @param {...string[]} lines a label and a text each */
  draw(...lines) {
    const { state } = this.store;
    if (state.isPageWaiting && isPlaying(state)) lines[1] = PAGE_WAITS;
    this.querySelectorAll('p').forEach((line, index) => {
      setText(line.firstElementChild, lines[index][0]);
      morph(line.lastElementChild, ...sentence(lines[index][1]));
    });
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
    if (state.step && state.step.next !== step.next && !isFollowing) announce(`${step.last} Next: ${step.next}`.replaceAll('`', ''));
    this.store.dispatch({ type: 'part', part: { step: { ...step, position: identifyPosition(state) } } });
  }
}

customElements.define('step-bar', StepBar);
