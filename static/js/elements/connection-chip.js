// Says that the page follows a mirror, or may be out of date.
import { h } from '../dom.js';
import { describeLink } from '../link-notices.js';

const MIRROR = { label: 'Mirror', text: 'This cluster follows a live one. The banner says whether it is current' };

class ConnectionChip extends HTMLElement {
  start() {
    this.setAttribute('role', 'status');
    this.tick = setInterval(() => {
      if (this.since) this.words();
    }, 1000);
  }

  update(state) {
    const { link } = state;
    const notice = describeLink(state) ?? (link.state === 'live' && document.documentElement.dataset.mirror ? MIRROR : null);
    const { label: word, text: title } = notice ?? {};
    this.since = word === 'Reconnecting' ? link.since : 0;
    if (`${link.state} ${word}` === this.drawn) return;
    this.drawn = `${link.state} ${word}`;
    const looks = notice && (notice === MIRROR ? 'chip' : 'chip chip-warn');
    this.word = word && h('span', {}, word);
    const parts = word ? [h('i', { class: 'dot dot-ring' }), this.word] : [];
    this.replaceChildren(h('span', { class: looks, 'data-state': link.state, title }, parts));
  }

  words() {
    const seconds = Math.round((Date.now() - this.since) / 1000);
    if (this.word && seconds >= 2) this.word.textContent = `Reconnecting, ${seconds}s`;
  }
}

customElements.define('connection-chip', ConnectionChip);
