// @ts-check
// An edit's result. It takes a simulation, so no frame waits for it, and no step asks for it again.
import { isSaved } from '../../address.js';
import { Detail } from '../../detail.js';
import { h } from '../../dom.js';
import { fetched } from '../../swap.js';
import { buildHead } from './parts.js';

/** Return the number of the latest edit, unless a cycle has followed it, or 0. @param {any} state @param {boolean} hasCycle */
export function findNewEdit({ latest_edit: edit, stage, hidesAnswers }, hasCycle) {
  return edit && !hidesAnswers && !(hasCycle && stage.last_cycle?.[1] > edit.seq) ? edit.number : 0;
}

/** Return what selects the workloads whose causes a result gives. @param {import('./parts.js').Parts} parts */
export function listExplained(parts) {
  const result = parts.result?.[0];
  const names = result instanceof Element ? result.querySelectorAll('details:has(> p) [data-select]') : [];
  return [...names].map((name) => name.getAttribute('data-select') ?? '');
}

export const DRAFT_TITLE = 'With and without the change';

/** Return the result of a preview. The bar has its sentence. @param {string} html */
export function buildDraftResult(html) {
  const result = /** @type {HTMLElement} */ (new DOMParser().parseFromString(html, 'text/html').body.firstElementChild);
  result.querySelector('.edit-sentence')?.replaceChildren(result.dataset.tally ?? '');
  return result;
}

export class EditResult {
  #address = '';
  #hasEnded = false;
  /** @type {{own: string, page?: Document | null}} stays while the other tense loads */ #shown = { own: '' };

  /** @param {string} base @param {() => void} redraw */
  constructor(base, redraw) {
    this.base = base;
    this.detail = new Detail(() => this.#address, fetched, redraw);
  }

  /** @param {number} number @param {any} state @returns {import('./parts.js').Parts} */
  buildParts(number, state) {
    const head = buildHead('Result', `With and without edit ${number}`);
    const say = (/** @type {(Node | string)[]} */ ...words) => ({ head, cause: [h('section', {}, words)] });
    if (isSaved) return say('A saved run has no results of edits.');
    if (state.hidesAnswers) return say('Hide answers is on.');
    if (!state.past && 'is_done' in state.flags) this.#hasEnded = state.flags.is_done; // the tense then changes
    const own = `${this.base}edits/${number}/result/?revision=${state.edits_revision}`;
    const address = this.#hasEnded ? `${own}&ended` : own;
    if (!state.awaits_simulation) this.#address = address; // the board's forecast may be this result
    const loaded = this.#address === address ? this.detail.get(state) : undefined;
    if (loaded !== undefined) this.#shown = { own, page: loaded };
    const page = this.#shown.own === own ? this.#shown.page : undefined;
    if (page === undefined) {
      return say(h('p', { role: 'status' }, 'Working out what this edit changes…'), h('div', { class: 'skeleton' }));
    }
    /** @type {any} */ const result = page?.getElementById('result')?.cloneNode(true);
    // A selected edit's sentence is the headline.
    if (state.ui.selected && result?.dataset.headline) {
      result.querySelector('.edit-sentence').replaceChildren(result.dataset.tally);
    }
    queueMicrotask(() => document.dispatchEvent(new Event('result'))); // for the status line, once it is drawn
    const retry = h('button', { class: 'inspector-link', type: 'button', 'data-retry': true }, 'Retry');
    return result ? { head, result: [result] } : say('The result could not be loaded. ', retry);
  }
}
