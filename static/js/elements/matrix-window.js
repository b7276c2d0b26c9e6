// Names and totals beside the cells: only rows in view (and some beyond) exist, so a long matrix costs what a short one does.
import { keyed, setProps } from '../dom.js';
import { labelRow, totalRow } from './matrix-rows.js';

const WHOLE_UP_TO = 64; // rows: so few are all there, for whoever searches the page or has it read
const BEYOND = 8; // rows kept ready above and below, so that Tab and a turn of the wheel meet no gap

export class MatrixWindow {
  // `body` holds both columns and moves with the page.
  constructor(body, labels, totals, base) {
    Object.assign(this, { body, labels, totals, base, first: 0, last: 0, shift: 0, seen: [0, 0], rows: [] });
    const soon = () => this.lookSoon();
    addEventListener('scroll', soon, { capture: true, passive: true });
    addEventListener('resize', soon, { passive: true });
    const sizes = new ResizeObserver(soon); // its tab is opened, or what stands above is folded
    for (const watched of [body, document.body]) sizes.observe(watched);
    addEventListener('beforeprint', () => this.show(0, this.rows.length));
    addEventListener('afterprint', soon);
  }

  // `passing`: the next cycle follows at once.
  draw(cycle, rows, sums, height, passing) {
    Object.assign(this, { cycle, rows, sums, height, whole: !passing && rows.length <= WHOLE_UP_TO });
    this.body.style.setProperty('--rows', rows.length);
    this.showInView();
    this.lookSoon(); // what stands above may have grown
  }

  lookSoon() {
    this.frame ||= requestAnimationFrame(() => {
      this.frame = 0;
      this.look();
    });
  }

  // New rows only where the window comes near the end of those that exist.
  look() {
    if (!this.rows.length || this.whole) return;
    const { top } = this.body.getBoundingClientRect();
    const room = this.body.closest('.pane-body')?.getBoundingClientRect() ?? { top: 0, bottom: innerHeight };
    this.seen = [Math.max(0, room.top) - top, Math.min(innerHeight, room.bottom) - top];
    const [first, last] = this.inView();
    const near = BEYOND / 2;
    const kept = (this.first === 0 || this.first <= first - near) && (this.last >= this.rows.length || this.last >= last + near);
    if (!kept) this.showInView();
  }

  // [first, last) of the rows that were in view at the last look; of a matrix out of view, the nearer end.
  inView() {
    const within = (row) => Math.max(0, Math.min(this.rows.length, row));
    const [top, bottom] = this.seen;
    return [within(Math.floor(top / this.height)), within(Math.ceil(bottom / this.height))];
  }

  showInView() {
    const [first, last] = this.whole ? [0, this.rows.length] : this.inView();
    this.show(first - BEYOND, last + BEYOND);
  }

  // Brings the row of a node into being, for keys that jump farther than the rows kept ready.
  reach(name) {
    const at = this.placeOf(name);
    if (at >= 0 && (at < this.first || at >= this.last)) this.show(at - BEYOND, at + BEYOND);
    this.lookSoon();
  }

  placeOf(name) {
    return this.rows.findIndex((row) => this.cycle.rows.names[row] === name);
  }

  show(first, last) {
    this.first = Math.max(0, first);
    this.last = Math.min(this.rows.length, last);
    this.fill(this.labels, labelRow);
    this.fill(this.totals, totalRow);
  }

  // The next cycle writes into the rows of the last, place by place: that is cheaper than to make or move them.
  fill(parent, row) {
    const { cycle, rows, sums, base } = this;
    keyed(
      parent,
      this.places(parent),
      (at) => at - this.shift,
      () => row(),
      (node, at) => {
        row(node, cycle, rows[at], sums, base);
        if (node.place !== at) node.style.setProperty('--y', at);
        node.place = at;
        setProps(node, { 'aria-posinset': at + 1, 'aria-setsize': rows.length });
      },
    );
  }

  // Places of the window's rows; who has the focus keeps it, however far it is scrolled away or moved by a new order.
  places(parent) {
    const places = Array.from({ length: this.last - this.first }, (_, at) => this.first + at);
    const focused = parent.contains(document.activeElement) ? document.activeElement.parentElement : null;
    const held = focused ? this.placeOf(focused.dataset.node) : -1;
    if (held >= 0) this.shift += held - focused.place;
    if (held >= 0 && held < this.first) places.unshift(held);
    if (held >= this.last) places.push(held);
    return places;
  }
}
