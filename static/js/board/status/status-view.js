// @ts-check
// The status line's HTML, with its disclosure and its refusal. See templates/board/status/.
import { LOG_IN } from '../../commands.js';
import { announce, h, setText } from '../../dom.js';
import { parseHtml } from '../picture/server-html.js';
import { ROOT } from '../../site.js';
import { fill } from '../../swap.js';

export class StatusView extends HTMLElement {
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
