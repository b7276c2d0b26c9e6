// @ts-check
// The nodes of the board's picture, from the lines of HTML that scheduler/reports/picture/ renders.
import { h, setProps, setText } from '../../dom.js';
import { age, SECOND } from '../../format.js';
import { morphElement, morphInert } from '../../morph.js';
import { parseHtml, redraw } from './server-html.js';

const SLACK = 12; // px; a last lane that is cut off is not worth smaller cards
const NAMED_DENSITIES = [null, 'tight'];
const DENSITIES = [...NAMED_DENSITIES, 'thin', 'line']; // from the largest cards; see board-picture.css

/** Whether a line holds whole elements: a card, a heading or some gauges. @param {string} line */
const isPart = (line) => line.includes(' data-part=""');

/** @param {Element} element @param {string} name */
const readNumber = (element, name) => parseFloat(element.getAttribute(name) ?? '');

/** Put boxes side by side in one lane, each as long as its area. @param {Element} track @param {string} selector */
function lineUp(track, selector) {
  let x = 0;
  for (const box of track.querySelectorAll(selector)) {
    const width = readNumber(box, 'width') * readNumber(box, 'height') / readNumber(track, 'data-lanes');
    setProps(box, { x: `${x}%`, y: null, width: `${width}%`, height: '1em' });
    x += width;
  }
}

export class Wall {
  /** @type {HTMLElement} */ root = h('div', { class: 'picture-nodes' });
  /** @type {string[]} the HTML that is shown */ lines = [];
  /** @type {Element[]} the first element of each part */ parts = [];
  /** @type {WeakMap<Element, string>} what the overlay has drawn on a card or gauge since it was redrawn */
  overlaid = new WeakMap();

  /** If only parts differ, nothing else is parsed. @param {string[]} lines */
  draw(lines) {
    const before = this.lines;
    this.lines = lines;
    const changed = [...lines.keys()].filter((at) => lines[at] !== before[at]);
    const keepsPlaces = lines.length === before.length && changed.every((at) => this.parts[at] && isPart(lines[at]));
    if (!keepsPlaces) return this.drawAll();
    if (!changed.length) return;
    const edits = changed.map((at) => ({ at, old: this.parse(before[at]), wanted: this.parse(lines[at]) }));
    if (edits.some(({ old, wanted }) => old.length !== wanted.length)) return this.drawAll();
    redraw(this.root, () => edits.forEach(({ at, old, wanted }) => this.drawPart(this.parts[at], old, wanted)));
  }

  /** @param {Element} first @param {Element[]} old @param {Element[]} wanted */
  drawPart(first, old, wanted) {
    /** @type {Element | null} */ let element = first;
    for (let at = 0; element && at < wanted.length; at += 1, element = element.nextElementSibling) {
      if (old[at].isEqualNode(wanted[at])) continue;
      morphElement(element, wanted[at]);
      this.overlaid.delete(element);
    }
  }

  drawAll() {
    redraw(this.root, () => morphInert(this.root, ...this.parse(this.lines.join(' '))));
    this.overlaid = new WeakMap();
    const parts = this.root.querySelectorAll('[data-part]');
    this.parts = [];
    [...this.lines.keys()].filter((at) => isPart(this.lines[at])).forEach((at, part) => (this.parts[at] = parts[part]));
  }

  /** @param {string} html */
  parse(html) {
    const content = parseHtml(html);
    for (const track of this.root.dataset.density === 'line' ? content.querySelectorAll('.wall-track') : []) {
      lineUp(track, '.wall-room');
      lineUp(track, ':scope > :has(> .brick)');
    }
    return [...content.children];
  }

  /** Choose the largest cards that fit. @param {number} height in px */
  fit(height, keepsNames = false) {
    const hadLines = this.root.dataset.density === 'line';
    for (const density of keepsNames ? NAMED_DENSITIES : DENSITIES) {
      setProps(this.root, { 'data-density': density });
      if (height === Infinity || this.root.offsetHeight <= height + SLACK) break;
    }
    if (hadLines !== (this.root.dataset.density === 'line')) this.drawAll();
  }

  /** Say when each launching node joins. @param {number} nowUs */
  countDown(nowUs) {
    for (const word of this.root.querySelectorAll('[data-joins]')) {
      const seconds = Math.ceil((readNumber(word, 'data-joins') - nowUs) / SECOND);
      setText(word, `joins in ${age(Math.max(seconds, 0) * SECOND)}`);
    }
  }
}
