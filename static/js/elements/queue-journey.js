// @ts-check
// Plays one pod's way through the three queues, frame by frame (`Frame` in dashboard/learn/journey.py).
// A backoff counts down in real time, and the pod then moves on by itself.
import { h, icon, sentence, setText } from '../dom.js';
import { SECOND } from '../format.js';
import { patchCard, podCard } from './pod-card.js';
import { LANES } from './queue-lane.js';

/** @typedef {{now_us: number, place: string, card: {backoff_end_us?: number} | null, flow: object, sentence: string}} Frame */

const TICK_MS = 100;
/** @type {[keyof LANES, string][]} each queue, and the label of the arrow that leaves it */
const STOPS = [
  ['active', 'no node fits'],
  ['unschedulable', 'an event may help, but the backoff still runs'],
  ['backoff', 'the backoff expires: back to ActiveQ'],
];

class QueueJourney extends HTMLElement {
  /** @type {Frame[]} */ frames = [];
  timer = 0;
  caption = h('p', { class: 'journey-caption', 'aria-live': 'polite' });
  countdown = h('b', { class: 'journey-countdown', role: 'timer' });
  slots = STOPS.map(() => h('div', { class: 'journey-slot', inert: true }));

  connectedCallback() {
    const stops = STOPS.flatMap(([lane, label], at) => [
      h('div', { class: 'journey-lane', 'data-lane': lane }, h('p', {}, h('b', {}, LANES[lane][0]), lane === 'backoff' && this.countdown), this.slots[at]),
      h('p', { class: 'journey-arrow' }, icon(lane === 'backoff' ? 'undo' : 'down'), label),
    ]);
    this.replaceChildren(...stops, this.caption);
  }

  disconnectedCallback() {
    clearInterval(this.timer);
  }

  /** @param {number} index */
  show(index) {
    clearInterval(this.timer);
    const [frame, next] = this.frames.slice(index);
    const card = podCard('');
    const paint = (/** @type {number} */ nowUs) => {
      if (frame.card) patchCard(card, frame.card, { lane: frame.place, nowUs, arrived: new Set() });
      const end = frame.card?.backoff_end_us;
      setText(this.countdown, end ? `${(Math.max(0, end - nowUs) / SECOND).toFixed(1)} s left` : '');
    };
    paint(frame.now_us);
    STOPS.forEach(([lane], at) => {
      this.slots[at].replaceChildren(lane === frame.place ? card : '');
      this.slots[at].parentElement.toggleAttribute('data-current', lane === frame.place);
    });
    this.caption.replaceChildren(...sentence(frame.sentence));
    if (frame.place === 'backoff' && next && next.now_us - frame.now_us >= SECOND) {
      const started = performance.now();
      this.timer = setInterval(() => {
        const nowUs = frame.now_us + (performance.now() - started) * 1000;
        if (nowUs < next.now_us) paint(nowUs);
        else this.show(index + 1);
      }, TICK_MS);
    }
  }
}

customElements.define('queue-journey', QueueJourney);
