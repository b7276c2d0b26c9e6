// Every event as a mark on one line, in the order of the log. Going to a mark shows the page as it was then.
import { h, keyed, s, setProps } from '../dom.js';
import { locatePosition } from '../past.js';
import { part, shape, undone, walk } from './timeline-marks.js';
import { TimelineHand } from './timeline-hand.js';
import { OlderMarks, wholeLog } from './timeline-older.js';

const PITCH = 9; // px from mark to mark, at least
const EDGES = 24; // px beside the marks, both together
const FEW = 48; // fewer marks than this are not spread over the whole width
const TALL = { y1: 1, y2: 19 };

class EventTimeline extends HTMLElement {
  static aside = true;

  start(store, { base, stepper }) {
    Object.assign(this, { base, stepper });
    this.ghost = s('line', { class: 'ghost', visibility: 'hidden', ...TALL });
    this.marks = s('g');
    this.head = s('line', { class: 'head', ...TALL });
    this.end = s('line', { class: 'now', ...TALL });
    const rule = s('line', { class: 'base', x2: '100%', y1: 10, y2: 10 });
    const label = 'Events. Use the arrow keys or drag to move, Enter to view an event, O to open its cycle';
    this.plot = s('svg', { class: 'tl', role: 'group', 'aria-label': label }, rule, this.ghost, this.marks, this.head, this.end);
    this.older = new OlderMarks(base);
    const onPhones = [h('run-note', { class: 'only-m', hidden: true }), h('run-controls')];
    this.replaceChildren(h('section', { class: 'time-foot', 'aria-label': 'Timeline' }, onPhones, h('span', { class: 'dim hide-s' }, 'Timeline'), this.plot));
    this.plot.addEventListener('keydown', (event) => walk(this.plot, event));
    this.hand = new TimelineHand(this);
    [this.shown, this.place] = [[], () => 0];
    this.width = 0; // px, as it was last seen: asking here would have the page laid out in the middle of its changes
    new ResizeObserver(([{ contentRect }]) => {
      this.width = contentRect.width;
      if (this.state) this.update(this.state);
    }).observe(this.plot);
    wholeLog(store, base);
  }

  update(state) {
    this.state = state;
    const seq = state.past ? state.cluster.seq : Infinity;
    const key = `${seq} ${this.width}`;
    if (!state.marks || !this.width || (state.marks === this.drawnMarks && key === this.drawn)) return;
    [this.drawnMarks, this.drawn] = [state.marks, key];
    this.draw(this.older.with(state.marks), seq, this.width);
  }

  draw(marks, seq, width) {
    const room = Math.max(8, Math.floor((width - EDGES) / PITCH));
    const { shown, at, first, atHead } = part(marks, seq, room);
    const place = (index) => 12 + (index * (width - EDGES)) / Math.max(shown.length, Math.min(FEW, room));
    const off = undone(marks);
    Object.assign(this, { shown, place, atHead });
    const held = this.plot.contains(document.activeElement) ? document.activeElement : null;
    keyed(
      this.marks,
      shown.map((mark, index) => ({ mark, x: place(index), last: index === Math.max(0, at), off: off.has(mark.seq) })),
      ({ mark }) => mark.seq,
      ({ mark }) => this.mark(mark),
      (link, { mark, x, last, off }) => this.put(link, mark, x, last, off),
    );
    if (held) (held.isConnected ? held : this.marks.lastChild)?.focus();
    this.pin(at < 0 ? 2 : place(at + 0.5));
    const end = place(shown.length - 0.5);
    setProps(this.head, { x1: end, x2: end, visibility: seq < Infinity && atHead ? null : 'hidden' });
    if (first === 0 && at >= 0 && !atHead) this.older.more(marks).then((any) => any && this.redraw());
  }

  pin(x) {
    setProps(this.end, { x1: x, x2: x });
  }

  redraw() {
    this.drawnMarks = null;
    this.update(this.state);
  }

  put(link, mark, x, last, off) {
    setProps(link.firstChild, { transform: `translate(${x.toFixed(1)} 10)` });
    setProps(link, { tabindex: last ? '0' : '-1', 'data-undone': off, 'aria-label': words(mark, off) });
  }

  mark(mark) {
    const link = s('a', { href: locatePosition(mark.seq) }, s('g', {}, shape(mark.sign)));
    link.mark = mark;
    return link;
  }
}

const words = (mark, off) =>
  `${mark.cycle ? `Cycle ${mark.cycle}` : `Event ${mark.seq}`}${off ? ', undone' : ''}: ${mark.title}`;

customElements.define('event-timeline', EventTimeline);
