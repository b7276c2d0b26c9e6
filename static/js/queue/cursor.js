// @ts-check
// Makes the queue diagram one Tab stop. The focus stays on the diagram, so it survives when the pod under it moves.
import { setProps } from '../dom.js';

let cursors = 0;

export class Cursor {
  id = `qd-cursor-${(cursors += 1)}`;
  /** @type {HTMLElement | null} */ link = null;

  /** @param {HTMLElement} root */
  constructor(root) {
    this.root = root;
    root.tabIndex = 0;
    root.addEventListener('keydown', (event) => this.handleKey(event));
    root.addEventListener('focus', () => this.link ?? this.moveTo(this.listLinks()[0]));
  }

  listLinks(scope = /** @type {Element} */ (this.root)) {
    return [...scope.querySelectorAll('a')];
  }

  /** @param {HTMLElement | null | undefined} link */
  moveTo(link) {
    if (!link) return;
    this.link?.removeAttribute('id');
    this.link = Object.assign(link, { id: this.id });
    setProps(this.root, { 'aria-activedescendant': this.id });
  }

  /** After a redraw, follow the pod to its new chip, or return to the start if it is no longer shown. */
  restore() {
    if (!this.link || this.link.isConnected) return;
    const links = this.listLinks();
    this.moveTo(links.find((link) => link.dataset.pod === this.link?.dataset.pod) ?? links[0]);
  }

  /** @param {KeyboardEvent} event */
  handleKey(event) {
    if (event.altKey || event.ctrlKey || event.metaKey || !this.link) return;
    const step = { ArrowUp: -1, ArrowLeft: -1, ArrowDown: 1, ArrowRight: 1 }[event.key];
    if (event.key === 'Enter') this.link.click();
    else if (!step) return;
    else {
      const isByBox = event.key === 'ArrowLeft' || event.key === 'ArrowRight';
      const stops =
        /** @type {HTMLElement[]} */ (isByBox ? [...this.root.querySelectorAll('[data-box]')] : this.listLinks());
      const stop = stops.at((stops.findIndex((one) => one.contains(this.link)) + step) % stops.length);
      this.moveTo(isByBox ? this.listLinks(stop)[0] : stop);
      this.root.focus({ preventScroll: true });
      this.link.scrollIntoView({ block: 'nearest' });
    }
    event.preventDefault();
  }
}
