// @ts-check
// Loads the status line from the server and opens its disclosure. See templates/status/.
import { LOG_IN } from './commands.js';
import { announce, h, setText } from './dom.js';
import { ROOT } from './site.js';
import { fetched, fill } from './swap.js';

const PROGRESS_MS = 1000;
const UNKNOWN = 'The status could not be loaded. Reload the page to try again.';

export class StatusView extends HTMLElement {
  #loads = 0;
  /** @type {Promise<unknown> | null} */
  #forecasting = null;

  get line() {
    return /** @type {HTMLElement} */ (this.querySelector('#status'));
  }

  get sentence() {
    return /** @type {HTMLElement} */ (this.querySelector('#status-sentence'));
  }

  get disclosure() {
    return /** @type {HTMLDetailsElement} */ (this.querySelector('#status-more'));
  }

  connectedCallback() {
    document.addEventListener('click', ({ target }) => this.#handleClick(/** @type {Element} */ (target)));
    this.addEventListener('focusout', ({ relatedTarget: next }) => {
      if (next instanceof Node && !this.contains(next) && !isTransport(next)) this.disclosure.open = false;
    });
    this.addEventListener('keydown', (event) => {
      if (event.key !== 'Escape' || !this.disclosure.open) return;
      event.stopPropagation();
      this.disclosure.open = false;
      this.disclosure.querySelector('summary')?.focus();
    });
  }

  /** @param {Element} target */
  #handleClick(target) {
    if (!this.contains(target)) {
      if (!isTransport(target)) this.disclosure.open = false;
      return;
    }
    if (target.closest('.marker')) this.disclosure.open = !this.disclosure.open;
    const button = target.closest('[data-status]:not([aria-disabled])');
    if (button) this.act(button.getAttribute('data-status') ?? '');
  }

  /** Do what one of the line's buttons stands for. @param {string} _action */
  act(_action) {}

  /** Called when another line is shown. @param {boolean} _hasNewForecast */
  showChanged(_hasNewForecast) {}

  /** Return the addresses whose answers are to come with the line, and a function that takes the page that has them. */
  orderParts() {
    return { addresses: /** @type {string[]} */ ([]), receive: (/** @type {Document | null} */ _answer) => {} };
  }

  /** @param {URLSearchParams} query the position */
  async load(query) {
    const load = ++this.#loads;
    const fresh = await this.#fetchWithParts('', query);
    if (load !== this.#loads) return;
    this.#show(fresh, Boolean(fresh?.hasAttribute('data-new-forecast')));
    this.completeForecast(query);
  }

  /** Drop the answers that are on their way. */
  forgetLoads() {
    this.#loads += 1;
  }

  /** Ask for the forecast if the line lacks it, and meanwhile show its progress. @param {URLSearchParams} query */
  async completeForecast(query) {
    if (!this.line.hasAttribute('data-awaits-forecast')) return;
    const load = this.#loads;
    const timer = setInterval(() => load === this.#loads && this.#showProgress(query), PROGRESS_MS);
    await this.#forecasting; // its answer is about an earlier moment, but makes the next one quick
    const request = load === this.#loads ? this.#fetchWithParts('wait/', query) : null;
    this.#forecasting = request ?? this.#forecasting;
    const fresh = await request;
    clearInterval(timer);
    if (load !== this.#loads) return;
    const wasBusy = this.line.hasAttribute('aria-busy');
    this.#show(fresh, true);
    if (wasBusy) announce(this.readHead());
  }

  /** @param {URLSearchParams} query */
  async #showProgress(query) {
    if (!this.line.hasAttribute('aria-busy')) return;
    const fresh = (await this.#fetch('', query))?.getElementById('status');
    const progress = fresh?.matches('[aria-busy]') && fresh.querySelector('#status-sentence');
    if (progress && this.line.hasAttribute('aria-busy') && !this.sentence.hasAttribute('data-current')) {
      this.sentence.replaceChildren(...progress.childNodes);
    }
  }

  /** @param {string} path @param {URLSearchParams} position */
  async #fetchWithParts(path, position) {
    const { addresses, receive } = this.orderParts();
    const load = this.#loads;
    const answer = await this.#fetch(
      path,
      new URLSearchParams([...position, ...addresses.map((address) => ['with', address])]),
    );
    if (load === this.#loads) receive(answer);
    return answer?.getElementById('status') ?? null;
  }

  /** @param {string} path @param {URLSearchParams} position */
  #fetch(path, position) {
    const { page = '', cluster } = this.dataset;
    const query = new URLSearchParams([...position, ['page', page], ['next', location.pathname + location.search]]);
    return fetched(`${cluster}status/${path}?${query}`);
  }

  /** @param {HTMLElement | null} fresh @param {boolean} hasNewForecast */
  #show(fresh, hasNewForecast) {
    const { line } = this;
    for (const name of line.getAttributeNames()) if (/^(data|aria)-/.test(name)) line.removeAttribute(name);
    if (fresh) {
      for (const { name, value } of fresh.attributes) line.setAttribute(name, value);
      fill(line, fresh);
    } else {
      this.sentence.replaceChildren(h('span', {}, UNKNOWN));
      for (const stale of this.querySelectorAll('#status-note, #status-details')) stale.replaceChildren();
    }
    this.showChanged(hasNewForecast);
  }

  /** Return the markers and the sentence, for a screen reader. */
  readHead() {
    const hidesAnswers = document.documentElement.hasAttribute('data-hides-answers');
    const parts = this.querySelectorAll(
      `.status-head > ${hidesAnswers ? ':is(:not([data-answer]), [data-current])' : '*'}`,
    );
    return [...parts].map((part) => part.textContent).join(' ').trim();
  }

  /** @param {string} text why something was refused, or "" */
  showRefusal(text) {
    const refusal = /** @type {HTMLElement} */ (this.querySelector('.status-refusal'));
    const words = /** @type {HTMLElement} */ (refusal.querySelector('p'));
    if (text === words.textContent) return;
    if (!text && refusal.contains(document.activeElement)) {
      document.querySelector('main')?.focus({ preventScroll: true });
    }
    this.toggleAttribute('data-refused', Boolean(text));
    refusal.hidden = !text;
    const login = `${ROOT}login/?next=${encodeURIComponent(location.pathname + location.search)}`;
    if (text === LOG_IN) words.replaceChildren(h('a', { href: login }, text));
    else setText(words, text);
    if (text) announce(text);
  }
}

/** The disclosure stays open for somebody who steps. @param {Node} node */
const isTransport = (node) => node instanceof Element && Boolean(node.closest('.transport'));
