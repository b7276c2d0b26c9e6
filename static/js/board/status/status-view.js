// @ts-check
// The status line's HTML, with its disclosure and its refusal. See templates/board/status/.
import { LOG_IN } from '../../commands.js';
import { announce, h } from '../../dom.js';
import { buildNotice, locateLogin } from '../../link-notices.js';
import { parseHtml } from '../picture/server-html.js';
import { fill } from '../../swap.js';

export class StatusView extends HTMLElement {
  #refusal = '';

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
    document.addEventListener('click', (event) => this.#handleClick(event));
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

  /** @param {Event} event */
  #handleClick(event) {
    const target = /** @type {Element} */ (event.target);
    if (!this.contains(target)) {
      if (!isTransport(target)) this.disclosure.open = false;
      return;
    }
    if (target.closest('.marker, [data-opens-details]')) this.disclosure.open = !this.disclosure.open;
    const button = target.closest('[data-status]:not([aria-disabled])');
    if (!button) return;
    event.preventDefault();
    this.act(button.getAttribute('data-status') ?? '');
  }

  /** Do what one of the line's buttons stands for. @param {string} _action */
  act(_action) {}

  /** @param {string} html */
  show(html) {
    const { line } = this;
    const fresh = /** @type {Element} */ (parseHtml(html).firstElementChild);
    for (const name of line.getAttributeNames()) if (/^(data|aria)-/.test(name)) line.removeAttribute(name);
    for (const { name, value } of fresh.attributes) line.setAttribute(name, value);
    fill(line, fresh);
  }

  /** Return the markers and the sentence, for a screen reader. */
  readHead() {
    const hidesAnswers = document.documentElement.hasAttribute('data-hides-answers');
    const parts = this.querySelectorAll(
      `.status-head > ${hidesAnswers ? ':is(:not([data-answer]), [data-current])' : '*'}`,
    );
    return [...parts].map((part) => part.textContent).join(' ').trim();
  }

  /** @param {string} text why something was refused, or "" @param {[string, string]} [way] the words and the address of a link */
  showRefusal(text, way) {
    const refusal = /** @type {HTMLElement} */ (this.querySelector('.status-refusal'));
    const words = /** @type {HTMLElement} */ (refusal.querySelector('p'));
    if (text === this.#refusal) return;
    this.#refusal = text;
    if (!text && refusal.contains(document.activeElement)) {
      document.querySelector('main')?.focus({ preventScroll: true });
    }
    this.toggleAttribute('data-refused', Boolean(text));
    refusal.hidden = !text;
    words.replaceChildren(...(text === LOG_IN ? [h('a', { href: locateLogin() }, text)] : buildNotice({ text, way })));
    if (text) announce(text);
  }
}

/** The disclosure stays open for somebody who steps. @param {Node} node */
const isTransport = (node) => node instanceof Element && Boolean(node.closest('.transport'));
