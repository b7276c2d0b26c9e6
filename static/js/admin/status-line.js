// @ts-check
// The admin's live line. After its own Step or Run, a list is loaded again. Any other page says that it is outdated.
import { postCommand } from '../commands.js';
import { announce } from '../dom.js';
import { buildNotice, describeLink } from '../link-notices.js';
import { Live } from '../live.js';
import { paintOn } from '../paint.js';
import { initial, Store } from '../store.js';
import { keepMoment, locateAtMoment } from './moment.js';

const PRESSED = 'podium-status-pressed';
const RUN_TO_END = { until: 'done', steps_per_second: 0 };
const NOTHING_LEFT = 'There is nothing to step.';
const UNREACHABLE = 'The history could not be loaded. Try again.';

class AdminLine {
  #html = '';
  #isActing = false;
  #reloadsAtRest = false;
  /** Why a command did nothing, and the frame of which that is true. */
  #refusal = { text: '', key: '' };

  /** @param {HTMLElement} element */
  constructor(element) {
    const { base = '', at, head } = this.dataset = element.dataset;
    const cluster = { seq: Number(at || head), head_seq: Number(head) };
    this.line = /** @type {HTMLElement} */ (element.querySelector('.admin-line'));
    this.store = new Store(initial({ cluster, past: Boolean(at), upto: '', key: '', queues: {} }));
    this.live = new Live(this.store, base, () => ({ page: 'admin' }));
  }

  start() {
    this.line.addEventListener('click', ({ target }) => {
      const button = target instanceof Element && target.closest('button:not([aria-disabled])');
      if (button instanceof HTMLButtonElement) this.#act(button.value);
    });
    const pressed = sessionStorage.getItem(PRESSED);
    sessionStorage.removeItem(PRESSED);
    if (pressed) {
      document.getElementById(pressed)?.focus();
      announceStep();
    }
    keepMoment(this.dataset);
    paintOn(this.store, [this]);
    this.live.open();
  }

  /** @param {any} state */
  update(state) {
    const { status, cluster, past, key, link } = state;
    if (status && status !== this.#html) this.#draw(status);
    const at = past ? String(cluster.seq) : '';
    if (at !== this.dataset.at) Object.assign(this.dataset, { at, head: cluster.head_seq }); // a Save asks about newer steps
    document.getElementById('line-past')?.toggleAttribute('hidden', !past);
    const refusal = key === this.#refusal.key ? this.#refusal.text : '';
    const notice = describeLink(state);
    showError(notice && (notice.way || link.isBehind) ? notice : { text: refusal });
    const note = document.getElementById('line-stale');
    const seq = note?.hasAttribute('data-is-latest') ? cluster.head_seq : cluster.seq;
    const isStale = note !== null && Number(note.dataset.seq) !== seq;
    note?.toggleAttribute('hidden', !isStale);
    if (!this.#reloadsAtRest || (!past && cluster.wanted === 'running')) return;
    this.#reloadsAtRest = false;
    if (isStale && isUntouchedList()) this.#reload();
    else if (!refusal) announceStep();
  }

  /** An unchanged button stays, or a click that has begun would be lost. @param {string} html */
  #draw(html) {
    this.#html = html;
    const parts = [...new DOMParser().parseFromString(html, 'text/html').body.children];
    const focusedId = this.line.contains(document.activeElement) ? document.activeElement?.id : '';
    const shown = [...this.line.children];
    if (shown.length !== parts.length) this.line.replaceChildren(...parts);
    else shown.forEach((part, index) => part.isEqualNode(parts[index]) || part.replaceWith(parts[index]));
    if (focusedId) document.getElementById(focusedId)?.focus();
  }

  #reload() {
    sessionStorage.setItem(PRESSED, document.activeElement?.id ?? '');
    location.replace(locateAtMoment(this.dataset.address ?? '', this.dataset));
  }

  /** @param {string} command */
  async #act(command) {
    if (this.#isActing && command !== 'pause') return;
    this.#isActing = true;
    const text = await this.#give(command).catch(() => UNREACHABLE);
    this.#refusal = { text, key: this.store.state.key };
    this.#isActing = false;
    this.#reloadsAtRest = true;
    this.store.dispatch({ type: 'part', part: {} }); // for another paint
  }

  /** In the past, Step and Run go through the history first. Return why nothing was done, or "". @param {string} command */
  async #give(command) {
    if (this.store.state.past && command === 'next' && await this.live.move({ to: 'forward' })) return '';
    if (this.store.state.past) await this.live.move({ at: '' });
    const answer = await postCommand(this.live.base, { command, ...(command === 'run' && RUN_TO_END) });
    if (!answer.ok) return answer.error;
    if (command === 'next') await this.live.reach(answer.seq);
    else await this.live.fetch(); // whether it runs is no event
    return answer.has_stepped === false ? NOTHING_LEFT : '';
  }
}

function announceStep() {
  announce(document.getElementById('line-sentence')?.textContent ?? '');
}

/** @param {{text: string, way?: [string, string]}} notice */
function showError(notice) {
  const note = /** @type {HTMLElement} */ (document.getElementById('line-error'));
  if (notice.text === (note.firstChild?.textContent ?? '')) return;
  note.replaceChildren(...buildNotice(notice));
  note.hidden = !notice.text;
  if (notice.text) announce(notice.text);
}

/** Return whether this is a list in which nothing is ticked or typed. */
function isUntouchedList() {
  const list = document.getElementById('changelist');
  if (!list || list.querySelector('[name=_save]')) return false; // its cells are fields
  return [...list.querySelectorAll('input')].every((input) =>
    input.type === 'checkbox' ? !input.checked : input.value === input.defaultValue
  );
}

const element = document.getElementById('admin-status');
if (element) new AdminLine(element).start();
