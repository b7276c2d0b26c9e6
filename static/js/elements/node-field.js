// Draws the nodes of the map inside it as squares, in each cell that has `data-squares`. Enter chooses one.
// `picture` has `names`, `cells` (see node-shades.js) that each have a `text`, a `label`, and a `height` in px.
import { announce, h, s, setText } from '../dom.js';
import { across, pitchWithin } from './node-layout.js';
import { findTarget, isMove } from './node-moves.js';
import { placeOf, shades } from './node-shades.js';

const SAY_MS = 250;

class NodeField extends HTMLElement {
  update(picture, chosen) {
    this.place ??= this.start();
    this.picture = picture;
    this.chosen = chosen;
    this.cursor = Math.min(this.cursor ?? Math.max(0, picture.names.indexOf(chosen)), picture.names.length - 1);
    this.setAttribute('aria-label', picture.label);
    this.draw();
  }

  start() {
    Object.assign(this, { tabIndex: 0 });
    this.setAttribute('role', 'application');
    this.tip = h('p', { class: 'node-field-tip' });
    this.prepend(this.tip);
    this.addEventListener('keydown', (event) => this.key(event));
    this.addEventListener('pointermove', (event) => this.point(this.at(event)));
    this.addEventListener('pointerleave', () => this.point(-1));
    this.addEventListener('click', (event) => this.choose(this.at(event)));
    this.addEventListener('focus', () => this.show(this.cursor, false));
    this.addEventListener('blur', () => this.mark('f-cursor', -1));
    new ResizeObserver(() => this.width !== this.clientWidth && this.draw()).observe(this);
    return true;
  }

  draw() {
    const { height } = this.picture;
    const parts = [...this.querySelectorAll('[data-squares]')];
    const counts = parts.map((part) => Number(part.dataset.squares));
    const widths = parts.map((part) => part.clientWidth);
    this.width = this.clientWidth;
    this.pitch = pitchWithin(counts, widths[0], height);
    this.blocks = [];
    let first = 0;
    parts.forEach((part, at) => {
      part.replaceChildren(this.block(first, counts[at], across(widths[at], this.pitch)));
      first += counts[at];
    });
    this.mark('f-sel', this.picture.names.indexOf(this.chosen));
    this.point(-1);
    if (document.activeElement === this) this.show(this.cursor, false);
  }

  block(first, count, columns) {
    const cells = this.picture.cells.slice(first, first + count);
    const size = { width: columns * this.pitch, height: Math.ceil(count / columns) * this.pitch };
    const svg = s('svg', { ...size, 'aria-hidden': 'true' }, shades(cells, columns, this.pitch));
    this.blocks.push({ svg, first, count, columns });
    return svg;
  }

  at(event) {
    const svg = event.target.closest('svg');
    const block = this.blocks.find((one) => one.svg === svg);
    if (!block) return -1;
    const box = svg.getBoundingClientRect();
    const column = Math.floor((event.clientX - box.left) / this.pitch);
    const place = Math.floor((event.clientY - box.top) / this.pitch) * block.columns + column;
    return column < 0 || column >= block.columns || place < 0 || place >= block.count ? -1 : block.first + place;
  }

  words(at) {
    const { names, cells } = this.picture;
    return `${names[at]}: ${cells[at].text}`;
  }

  blockOf(at) {
    return this.blocks.findLast((block) => block.first <= at);
  }

  point(at) {
    setText(this.tip, at >= 0 ? this.words(at) : 'Select a node for details (keyboard: arrow keys, Enter).');
  }

  show(at, speak = true) {
    this.cursor = at;
    this.mark('f-cursor', at);
    this.point(at);
    this.blockOf(at)?.svg.querySelector('.f-cursor')?.scrollIntoView({ block: 'nearest' });
    clearTimeout(this.saying);
    if (speak) this.saying = setTimeout(() => announce(this.words(at)), SAY_MS);
  }

  mark(name, at) {
    for (const old of this.querySelectorAll(`.${name}`)) old.remove();
    const block = at >= 0 && this.blockOf(at);
    const [x, y] = block ? placeOf(at - block.first, block.columns, this.pitch) : [];
    block?.svg?.append(s('rect', { class: name, x: x - 0.5, y: y - 0.5, width: this.pitch, height: this.pitch }));
  }

  key(event) {
    if (isMove(event)) this.show(findTarget(event.key, this.listPlaces(), this.cursor));
    else if (event.key === 'Enter') this.choose(this.cursor);
    else return;
    event.preventDefault();
    event.stopPropagation();
  }

  listPlaces() {
    return this.blocks.flatMap(({ svg, count, columns }) => {
      const { left, top } = svg.getBoundingClientRect();
      return Array.from({ length: count }, (_, at) => placeOf(at, columns, this.pitch)).map(([x, y]) => ({ left: left + x, top: top + y, group: svg }));
    });
  }

  choose(at) {
    if (at < 0) return;
    this.cursor = at;
    this.chosen = this.picture.names[at];
    this.mark('f-sel', at);
    this.dispatchEvent(new CustomEvent('choose', { detail: this.chosen, bubbles: true }));
  }
}

customElements.define('node-field', NodeField);
