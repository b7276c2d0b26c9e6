// @ts-check
// The status line of a dashboard page. The server says what it shows, except for a refusal, a run under way, a guess,
// and the board's sentence on a cycle, which comes with its picture.
import { branch, isMirror, send } from '../commands.js';
import { announce, h, sentence, setProps } from '../dom.js';
import { describeQuestion, judgeGuess } from '../guess.js';
import { morph } from '../morph.js';
import { refreshPage } from '../page-refresh.js';
import { keepParts, listParts } from '../parts.js';
import { getShownCycle } from '../shown-cycle.js';
import { StatusView } from '../status-view.js';
import { describePosition } from '../stepper.js';
import { isPlaying } from '../swap.js';
import { untilWords } from '../until.js';
import { waitOf, waitWords } from '../waiting.js';

const PICTURE_MS = 80; // the picture goes first: the browser and the server may share their cores
const PAGE_WAITS = 'This page is updated when the run stops.';
const CLAUSE = /(?:[:;]? )?(?:`[^`]*`|(?![:;] |(?<=\.) ).)+/g; // as in templatetags/status.py
const NUMBER = /([+−×]?\d[\w.,]*\w|[+−×]?\d)/; // likewise

/** Put each number in a box, which an ellipsis hides whole. @param {string | Node} part */
function markNumbers(part) {
  if (typeof part !== 'string') return [part];
  return part.split(NUMBER).map((text, index) => (index % 2 ? h('data', { value: text }, text) : text));
}

/** @param {any} state */
function buildQuery(state) {
  const query = describePosition(state);
  if (state.endSeq === state.cluster.seq) query.set('ended', '1');
  return query;
}

/** @param {any} state */
const identifyPosition = (state) => `${state.cluster.seq} ${state.link.since} ${isRunning(state)} ${buildQuery(state)}`;

/** @param {any} state */
const isRunning = ({ past, cluster }) => !past && cluster.wanted === 'running';

/** Return the sentence on the cycle that the board shows, or "". @param {any} state */
function getHeadline(state) {
  const cycle = getShownCycle(state);
  if (!cycle) return '';
  const text = cycle.headline || cycle.sentence;
  const isEarlier = state.step_rows && !isPlaying(state);
  return isEarlier ? `Earlier, in cycle ${cycle.run_number}: ${text}` : text;
}

/** Return the sentence and the note of a run that is under way. @param {any} state */
function describeRun(state) {
  const goals = untilWords(state.cluster);
  const goal = goals.length ? `Running until ${goals.join(', or until ')}.` : 'Running.';
  const [headline, wait] = [getHeadline(state), waitOf(state)];
  const waiting = wait && `${waitWords(wait, state.cluster.start_us)} Step skips the wait.`;
  const note = [headline && goal, waiting, state.progress_line].filter(Boolean).join(' ');
  return [headline || goal, note];
}

class StatusLine extends StatusView {
  /** @type {any} */
  room = null;
  /** @type {any} */
  store = null;
  position = '';
  seq = 0;
  isLoading = false;
  question = '';
  /** @type {Map<Element, {text: string, original: Node[]}>} the parts in which the page's own words stand */
  replaced = new Map();

  /** @param {import('../store.js').Store} store @param {{base: string}} room */
  start(store, room) {
    Object.assign(this, { store, room });
    if (!this.line.hasAttribute('data-complete')) return;
    Object.assign(this, { position: identifyPosition(store.state), seq: store.state.cluster.seq });
    this.showChanged(false);
    this.completeForecast(buildQuery(store.state));
  }

  /** @override @param {string} action */
  act(action) {
    const { store, room } = this;
    if (action === 'latest') room.stepper.goTo(null);
    if (action === 'branch') branch(store, room.base);
    if (action === 'advance') send(store, room.base, { command: 'advance' });
    if (action === 'dismiss') store.dispatch({ type: 'command', command: { error: '' } });
  }

  /** @override */
  orderParts() {
    const position = identifyPosition(this.store.state);
    const isCurrent = () => position === identifyPosition(this.store.state);
    return {
      addresses: listParts(this.store.state),
      receive: (/** @type {Document | null} */ answer) => keepParts(answer, isCurrent),
    };
  }

  /** @param {any} state */
  update(state) {
    const { past, cluster, command } = state;
    const isStale = !isRunning(state) && this.position !== identifyPosition(state);
    const isUnderWay = state.isMoving || (!past && command.seq > cluster.seq);
    if (isRunning(state)) this.enterRun();
    if (isStale && !command.pending) this.follow();
    setProps(this, { 'aria-busy': String(Boolean(isStale || isUnderWay)), 'data-running': isRunning(state) });
    this.showRefusal(command.error);
    this.showWords(state);
    const question = describeQuestion(state)?.join(' ').replaceAll('`', '') ?? '';
    if (question && question !== this.question) announce(question);
    this.question = question;
  }

  /** @param {any} state */
  showWords(state) {
    const [text, note] = this.chooseWords(state);
    const isPageBehind = state.isPageWaiting && isPlaying(state);
    this.replaceText(this.sentence, isPageBehind ? `${PAGE_WAITS} ${text ?? ''}`.trim() : text);
    this.replaceText(this.querySelector('#status-note'), note);
  }

  /** Return the sentence and the note. Null stands for the server's. @param {any} state @returns {(string | null)[]} */
  chooseWords(state) {
    if (isRunning(state)) return describeRun(state);
    const headline = this.chooseHeadline(state, this.position !== identifyPosition(state));
    const lastCycle = !headline && this.querySelector('#status-note[data-last-cycle]') && getHeadline(state);
    if (!state.hidesAnswers) return lastCycle ? [lastCycle, this.readServerSentence()] : [headline, null];
    const { dataset } = this.line;
    const [verdict, hasEnded] = [judgeGuess(state, getShownCycle(state)), dataset.state === 'end'];
    if (verdict && hasEnded) return [getHeadline(state), `${verdict} The run has ended.`];
    const keepsNote = !this.querySelector('#status-note[data-answer]');
    return describeQuestion(state) ?? [headline ?? dataset.editTitle ?? null, verdict || (keepsNote ? null : '')];
  }

  readServerSentence() {
    const clauses = this.replaced.get(this.sentence)?.original ?? [...this.sentence.childNodes];
    return clauses.map((clause) => clause.textContent).join('');
  }

  /** The markers stay, because the edits menu is not updated during a run. */
  enterRun() {
    this.position = '';
    if (this.line.dataset.state === 'running') return;
    this.forgetLoads();
    setProps(this.line, { 'data-state': 'running', 'aria-busy': null });
    this.querySelector('.marker[data-tone=plain]')?.remove();
  }

  /**
   * Return the board's own sentence while the server's is on its way or about another step, or else null.
   * @param {any} state @param {boolean} isStale
   */
  chooseHeadline(state, isStale) {
    const isFlipped = state.step_rows && state.ui.flippedAt === state.cluster.seq;
    const isOwn = isFlipped || (isStale && !state.step_rows) || (isMirror() && !state.past);
    return (isOwn && getHeadline(state)) || null;
  }

  /** @param {Element | null} part @param {string | null} text null for what the server says */
  replaceText(part, text) {
    const shown = part && this.replaced.get(part);
    if (!part || (shown?.text ?? null) === text) return;
    const original = shown?.original ?? [...part.cloneNode(true).childNodes];
    part.toggleAttribute('data-current', text !== null);
    if (text === null) {
      this.replaced.delete(part);
      part.replaceChildren(...original);
      return;
    }
    this.replaced.set(part, { text, original });
    morph(part, ...(text.match(CLAUSE) ?? []).map((clause) => h('span', {}, sentence(clause).flatMap(markNumbers))));
  }

  async follow() {
    if (this.isLoading) return;
    this.isLoading = true;
    await new Promise((resolve) => setTimeout(resolve, PICTURE_MS));
    const { state } = this.store;
    const position = identifyPosition(state);
    const before = state.status?.text;
    if (!isRunning(state)) await this.load(buildQuery(state));
    this.isLoading = false;
    Object.assign(this, { position, seq: state.cluster.seq });
    const isFollowing = state.isReplaying || (!state.past && isMirror());
    this.showWords(this.store.state);
    const text = this.readText();
    const isNews = !this.question && (before ? before !== text : state.command.seq > 0);
    if (isNews && !isFollowing && !this.line.hasAttribute('aria-busy')) announce(text);
    this.publish();
  }

  readText() {
    return `${this.readHead()} ${this.querySelector('#status-note')?.textContent ?? ''}`.trim();
  }

  /** @override @param {boolean} hasNewForecast */
  showChanged(hasNewForecast) {
    this.replaced.clear();
    if (this.store.state.hidesAnswers) this.showWords(this.store.state);
    if (!this.isLoading) this.publish();
    if (!hasNewForecast) return;
    this.store.dispatchEvent(new Event('forecast'));
    if (document.querySelector('[data-reads-forecast]')) refreshPage();
  }

  /** Tell the transport and the board what the line knows. */
  publish() {
    const { dataset } = this.line;
    const flags = { isDone: 'done' in dataset, isAtStart: 'atStart' in dataset, isFirst: 'first' in dataset };
    const status = { ...flags, seq: this.seq, text: this.readText() };
    this.store.dispatch({ type: 'part', part: { status, forecastSeq: Number(dataset.drawnSeq ?? 0) } });
  }
}

customElements.define('status-line', StatusLine);
