// @ts-check
// Keeps the bar with the latest edit's forecast current. The bar comes at once, and its forecast in a second request.
import { announce } from './dom.js';
import { fetched, fill } from './swap.js';

const PROGRESS_MS = 1000;
const FAILED = 'The forecast could not be loaded. Reload the page to try again.';

/** Whether the page stands just after the latest edit, whose forecast can be drawn. @param {any} state */
export const hasForecast = ({ forecastSeq, cluster, past }) => Boolean(forecastSeq) && forecastSeq === cluster.seq && !past;

export class ForecastBar {
  #requests = 0;
  /** @type {Map<string | undefined, Promise<HTMLElement | undefined>>} the forecasts under way, by edit */
  #computing = new Map();

  /**
   * @param {HTMLElement} slot
   * @param {(path: string) => string} locate gives the address of a path below the bar's own
   */
  constructor(slot, locate) {
    this.slot = slot;
    this.locate = locate;
  }

  async refresh() {
    const request = ++this.#requests;
    const fresh = await this.#fetch('');
    if (!fresh || request !== this.#requests) return;
    this.#show(fresh);
    this.complete();
  }

  /** Asks for the forecast, if the bar lacks it. */
  async complete() {
    const bar = /** @type {HTMLElement | null} */ (this.slot.querySelector('[aria-busy]'));
    if (!bar) return;
    const [request, { edit }] = [this.#requests, bar.dataset];
    await this.#computing.get(edit); // its answer is about an earlier moment, but makes the next one quick
    if (request !== this.#requests) return;
    const timer = setInterval(() => this.#showProgress(), PROGRESS_MS);
    this.#computing.set(edit, this.#fetch('wait/').finally(() => clearInterval(timer)));
    const fresh = await this.#computing.get(edit);
    this.#computing.delete(edit);
    if (request !== this.#requests) return;
    if (fresh) this.#show(fresh);
    else showFailure(bar);
    announce(this.slot.querySelector('.forecast-heading')?.textContent ?? '');
    this.slot.dispatchEvent(new Event('forecast'));
  }

  async #showProgress() {
    const selector = '[aria-busy] .forecast-heading';
    const text = (await this.#fetch(''))?.querySelector(selector)?.textContent;
    if (text) this.slot.querySelector(selector)?.replaceChildren(text);
  }

  /** @param {string} path */
  async #fetch(path) {
    return (await fetched(this.locate(path)))?.getElementById('forecast') ?? undefined;
  }

  /** @param {HTMLElement} fresh */
  #show(fresh) {
    if (describeBar(fresh) !== describeBar(this.slot)) fill(this.slot, fresh);
    this.slot.dispatchEvent(new Event('shown'));
  }
}

/**
 * Returns a bar's markup without its CSRF token, which differs each time.
 * @param {HTMLElement} slot
 */
const describeBar = (slot) => slot.innerHTML.replace(/<input[^>]*csrfmiddlewaretoken[^>]*>/, '');

/** @param {HTMLElement} bar */
function showFailure(bar) {
  bar.removeAttribute('aria-busy');
  bar.querySelector('.forecast-heading')?.replaceChildren(FAILED);
}

/** Puts a forecast below the admin's messages for each cluster that they say was edited. */
export function startAdminForecasts() {
  for (const button of /** @type {NodeListOf<HTMLButtonElement>} */ (document.querySelectorAll('button[data-forecast]'))) {
    const slot = document.createElement('div');
    const query = new URLSearchParams({ since: button.value.split('-')[0], next: location.pathname + location.search });
    button.closest('ul')?.after(slot);
    new ForecastBar(slot, (path) => `${button.dataset.forecast}${path}?${query}`).refresh();
  }
}
