// Whether what is on screen is now: live, reconnecting, behind, or the past; and where Map and Reduce run.
import { h, icon } from '../dom.js';

const LOOKS = {
  connecting: ['chip', 'Connecting', 'Connecting to the server'],
  live: ['chip chip-ok', 'Simulating', 'The simulation is running on a snapshot of the cluster'],
  paused: ['chip', 'Paused', 'The simulation is paused. This is a snapshot, not a live cluster'],
  mirror: ['chip', 'Mirror', 'This cluster follows a live one. The banner says whether it is current'],
  reconnecting: [
    'chip chip-warn',
    'Reconnecting',
    'Connection lost. Reconnecting; this page may be out of date.',
  ],
  behind: ['chip chip-warn', 'Out of date', 'Could not load the latest state. Reload the page.'],
  past: ['chip chip-warn', 'History', 'Viewing an earlier event'],
};
const EXECUTORS = {
  celery: ['Celery workers', 'Map and Reduce run on Celery workers'],
  in_process: ['In process', 'Map and Reduce run in process, which happens above 10 cycles per second or when no Celery worker is available. The results are the same.'],
};

class ConnectionChip extends HTMLElement {
  start() {
    this.setAttribute('role', 'status');
    this.tick = setInterval(() => {
      if (this.since) this.words();
    }, 1000);
  }

  update({ link, cluster }) {
    const { mirror } = document.documentElement.dataset;
    const look = link.state === 'live' && cluster.wanted !== 'running' ? (mirror ? 'mirror' : 'paused') : link.state;
    const key = `${look} ${cluster.executor}`;
    this.since = link.state === 'reconnecting' ? link.since : 0;
    if (key === this.drawn) return;
    this.drawn = key;
    const [looks, word, title] = LOOKS[look];
    this.word = h('span', {}, word);
    const parts = [
      h(
        'span',
        { class: looks, 'data-state': link.state, title },
        h('i', { class: look === 'live' ? 'dot' : 'dot dot-ring' }),
        this.word,
      ),
    ];
    if (!mirror && cluster.executor in EXECUTORS) {
      const [executor, why] = EXECUTORS[cluster.executor];
      parts.push(h('span', { class: 'chip chip-line hide-m', title: why }, icon('info'), h('span', {}, executor)));
    }
    this.replaceChildren(...parts);
  }

  words() {
    const seconds = Math.round((Date.now() - this.since) / 1000);
    if (this.word && seconds >= 2) this.word.textContent = `Reconnecting, ${seconds}s`;
  }
}

customElements.define('connection-chip', ConnectionChip);
