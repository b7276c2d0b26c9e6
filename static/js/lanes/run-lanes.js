// @ts-check
// The lanes of the whole run, below the page. They follow the store, and selecting a moment goes there. See lanes/_run.html.
import { isSaved, recallChoice, rememberChoice } from '../address.js';
import { isMirror } from '../commands.js';
import { setProps, setText } from '../dom.js';
import { hasForecast, mayDrawForecast } from '../forecast.js';
import { morph } from '../morph.js';
import { askWithStatus } from '../parts.js';
import { fetchWithRetry } from '../retry.js';
import { isPlaying } from '../swap.js';
import { drawLegend } from './pod-lanes.js';
import { followPointer } from './pointer.js';

/** @typedef {import('./types.js').Picture} Picture */
/** @typedef {{picture: Picture, run_cycle: number, clock: string, progress: string, end_seq: number | null, is_whole: boolean, is_undone: boolean, has_setback: boolean}} Run */

const POLL_MS = 50;
const SENTENCE_MS = 800; // for so long, the step's own picture and its sentence go first
const [STRIP_PX, FULL_PX, OPEN_PX] = [36, 156, 185]; // the last with the heading
const RUN_MS = 500;
const REST_FACTOR = 10; // during a run, lanes take at most a tenth of the time
const RETRY_MS = 5000;
const CHOICE = 'lanes';
const FAILED = 'Not current: the server did not answer.';
const HIDDEN = 'The rest is hidden.';
const LEAST_HEIGHT = document.documentElement.dataset.page === 'queue' ? 1000 : 800; // the queue diagram cannot shrink
const smallScreen = matchMedia(`(height < ${LEAST_HEIGHT}px), (max-width: 600px)`);

/** @param {Run} run @param {boolean} hidesAnswers */
function describeRun({ picture, is_whole: isWhole, is_undone: isUndone }, hidesAnswers) {
  if (hidesAnswers && !isWhole) return HIDDEN;
  return [
    isMirror() && 'As observed; queues are inferred.',
    isSaved && (isMirror() ? 'Saved read-only.' : 'Simulated by Podium, and saved read-only.'),
    isUndone && 'This run was undone.',
    !isWhole && 'Part of a long run: select either end for more.',
    !picture.lanes.length && 'Nothing has happened to a pod yet.',
  ].filter(Boolean).join(' ');
}

class RunLanes extends HTMLElement {
  static aside = true;
  /** @type {any} */
  store = null;
  /** @type {any} */
  stepper = null;
  /** @type {Run | null} */
  run = null;
  /** @type {Picture | null} */
  shown = null;
  /** @type {{seq: number, picture?: Picture} | null} */
  paired = null;
  /** @type {Set<string>} */
  opened = new Set();
  base = '';
  loaded = '';
  isLoading = false;
  hasFailed = false;
  hasOpened = false; // by themselves, at the first backoff, preemption or eviction
  restMs = RUN_MS;
  choice = recallChoice(CHOICE);

  get lanes() {
    return /** @type {import('./pod-lanes.js').PodLanes} */ (this.querySelector('pod-lanes'));
  }

  get isStrip() {
    return this.choice ? this.choice === 'strip' : smallScreen.matches || !this.hasOpened;
  }

  /** The px by which the lanes will grow once they are open and there are several. */
  get spareHeight() {
    if (this.isStrip && !this.choice && !smallScreen.matches) return OPEN_PX - STRIP_PX;
    return this.matches('[data-lanes="0"], [data-lanes="1"]') && !this.isStrip
      ? Math.max(0, FULL_PX - this.lanes.offsetHeight)
      : 0;
  }

  get wantsForecast() {
    return !this.isStrip && hasForecast(this.store.state);
  }

  /** The pods that the latest edit affects take the place of the run, unless that is one strip. */
  get forecast() {
    return this.wantsForecast && this.paired?.seq === this.store.state.cluster.seq ? this.paired?.picture : null;
  }

  /** @param {import('../store.js').Store} store @param {{base: string, stepper: unknown}} room */
  start(store, { base, stepper }) {
    Object.assign(this, { store, base, stepper });
    followPointer(
      this.lanes,
      (seq, isEnd) => this.forecast || this.stepper.goTo(isEnd ? this.run?.end_seq ?? null : seq),
    );
    this.lanes.addEventListener('keydown', (event) => this.handleKey(event));
    this.addEventListener('click', ({ target }) => this.toggle(/** @type {Element} */ (target).closest('button')));
    new ResizeObserver(() => {
      const height = `${Math.max(0, this.offsetHeight - STRIP_PX)}px`;
      document.documentElement.style.setProperty('--lanes-h', height);
      this.parentElement?.style.setProperty('--foot-lanes-h', height);
    }).observe(this);
    smallScreen.addEventListener('change', () => this.update());
    askWithStatus(() => [this.locateRun()]);
    askWithStatus(
      () => (!this.isStrip && mayDrawForecast(store.state) ? [this.locateForecast(store.state.cluster.seq)] : []),
    );
  }

  locateRun() {
    return `${this.base}run.json?${this.buildQuery()}`;
  }

  /** @param {number} seq */
  locateForecast(seq) {
    return `${this.base}edits/forecast/lanes.json?at=${seq}`;
  }

  update() {
    const isStale = this.loaded !== this.identifyRequest();
    setProps(this, {
      'aria-busy': String(isStale),
      'data-strip': this.isStrip,
      'data-forecast': Boolean(this.forecast),
    });
    setProps(this.querySelector('.run-toggle'), { 'aria-expanded': String(!this.isStrip) });
    this.markStart();
    if (isStale && !this.isLoading) this.load();
    if (this.wantsForecast && this.paired?.seq !== this.store.state.cluster.seq) this.loadForecast();
    this.draw();
    queueMicrotask(() => this.shareProgress());
  }

  /** Before the first step or edit, a strip would look like a finished run. With nothing to come, it is left out. */
  markStart() {
    const { status, cluster, past, lanes } = this.store.state;
    const isLatest = status?.seq === cluster.seq && !past && !isSaved && !isMirror();
    const isUnstarted = isLatest && status.isAtStart;
    const hasEmptyQueues = Boolean(lanes?.every((/** @type {{count: number}} */ queue) => !queue.count));
    setProps(this, { 'data-unstarted': isUnstarted, hidden: isUnstarted && status.isDone && hasEmptyQueues });
  }

  /** During a run, the status line loads nothing itself. Otherwise this would only repaint the page. */
  shareProgress() {
    const { state } = this.store;
    const run = isPlaying(state) && !this.hasFailed ? this.run : null;
    const progress = run?.progress ? `As of ${run.clock}: ${run.progress}` : ''; // it lags behind the picture
    if (progress !== (state.progress_line ?? '')) {
      this.store.dispatch({ type: 'part', part: { progress_line: progress } });
    }
  }

  draw() {
    const { run, forecast } = this;
    const { hidesAnswers } = this.store.state;
    const picture = forecast ?? run?.picture;
    const caption = run && !forecast ? describeRun(run, hidesAnswers) : '';
    this.lanes.toggleAttribute('data-answer', Boolean(picture?.has_future)); // until the hidden ones have arrived
    setText(this.querySelector('.run-toggle'), forecast ? 'Forecast' : 'The run');
    this.toggleAttribute('data-failed', this.hasFailed);
    setText(this.querySelector('.run-caption'), this.hasFailed ? FAILED : caption);
    if (!picture || picture === this.shown) return;
    this.shown = picture;
    setProps(this, { 'data-lanes': picture.lanes.length });
    this.toggleAttribute('data-opened', picture.lanes.some((lane) => lane.is_open));
    morph(this.querySelector('.run-head .lanes-legend'), ...drawLegend(picture));
    return this.lanes.show(picture);
  }

  buildQuery() {
    const { past, cluster, hidesAnswers } = this.store.state;
    const query = new URLSearchParams(this.isStrip ? { strip: '1' } : [...this.opened].map((fold) => ['open', fold]));
    if (past) query.set('at', cluster.seq);
    if (hidesAnswers) query.set(past ? 'hide' : 'plain', '1');
    return query;
  }

  identifyRequest() {
    const { cluster, picture } = this.store.state;
    return `${cluster.seq} ${this.buildQuery()} ${Boolean(picture?.is_awaited)}`; // a late forecast regroups the lanes
  }

  async load() {
    this.isLoading = true;
    await this.waitForTurn();
    const [request, began] = [this.identifyRequest(), performance.now()];
    const response = await fetchWithRetry(this.locateRun()).catch(() => null);
    const run = response?.ok ? await response.json().catch(() => null) : null;
    this.hasFailed = !run;
    this.run = run ?? this.run;
    await this.draw();
    if (run) this.loaded = request;
    this.hasOpened ||= Boolean(run?.has_setback);
    this.restMs = Math.min(RETRY_MS, Math.max(RUN_MS, REST_FACTOR * (performance.now() - began)));
    this.isLoading = false;
    this.update();
  }

  async loadForecast() {
    const paired = { seq: this.store.state.cluster.seq };
    this.paired = paired;
    const response = await fetchWithRetry(this.locateForecast(paired.seq)).catch(() => null);
    if (response?.ok) Object.assign(paired, await response.json().catch(() => null));
    this.update();
  }

  /** Wait longer while the cluster changes by itself, but only as long as it does. */
  async waitForTurn() {
    const began = performance.now();
    const findDelay = () => {
      const { state } = this.store;
      if (this.hasFailed) return RETRY_MS;
      if (this.run && (isPlaying(state) || (isMirror() && !state.past))) return this.restMs;
      return document.querySelector('status-line')?.ariaBusy === 'true' ? SENTENCE_MS : 0;
    };
    do await new Promise((resolve) => setTimeout(resolve, POLL_MS)); while (performance.now() - began < findDelay());
  }

  /** @param {HTMLElement | null} button */
  toggle(button) {
    const fold = button?.dataset.fold;
    if (fold && !this.opened.delete(fold)) this.opened.add(fold);
    if (button?.matches('.run-toggle')) {
      this.choice = this.isStrip ? 'lanes' : 'strip';
      rememberChoice(CHOICE, this.choice);
    }
    this.restMs = 0;
    this.update();
  }

  /** No key here extends the run. @param {KeyboardEvent} event */
  handleKey(event) {
    const { stepper, run } = this;
    if (!run || event.altKey || event.ctrlKey || event.metaKey) return;
    const { flags, now } = run.picture;
    const goToFlag = (/** @type {{seq: number} | undefined} */ flag) => flag && stepper.goTo(flag.seq);
    /** @type {Record<string, () => unknown>} */
    const actions = {
      ArrowLeft: () => stepper.back(),
      ArrowRight: () => stepper.enqueue(() => stepper.move({ to: 'forward' })),
      PageUp: () => goToFlag(flags.findLast(({ x }) => x < now - 0.001)),
      PageDown: () => goToFlag(flags.find(({ seq }) => seq > this.store.state.cluster.seq)),
      Home: () => stepper.restart(),
      End: () => stepper.goTo(null),
    };
    if (!(event.key in actions)) return;
    event.preventDefault();
    event.stopPropagation();
    if (!event.repeat || !stepper.waiting) actions[event.key]();
  }
}

customElements.define('run-lanes', RunLanes);
