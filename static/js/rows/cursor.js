// @ts-check
// Makes a grid one stop of Tab: arrows move by cell, and Enter presses the cell. Space chooses a guess, as it does a radio button.

/** @type {Record<string, number[]>} */
const MOVES = { ArrowLeft: [0, -1], ArrowRight: [0, 1], ArrowUp: [-1, 0], ArrowDown: [1, 0] };

/** @param {number} index @param {{length: number}} items */
const limitIndex = (index, items) => Math.max(0, Math.min(index, items.length - 1));

export class GridCursor {
  row = 0;
  /** It survives a row with fewer cells. */ column = 0;

  /** @param {HTMLElement} body holds the rows */
  constructor(body) {
    this.body = body;
    body.addEventListener('keydown', (event) => this.handleKey(event));
    body.addEventListener('focusin', ({ target }) => this.followFocus(/** @type {HTMLElement} */ (target)));
  }

  getCells() {
    return /** @type {HTMLElement[]} */ ([
      ...(this.body.children[limitIndex(this.row, this.body.children)]?.children ?? []),
    ]);
  }

  /** Call after drawing. @returns {HTMLElement | undefined} */
  placeTabStop() {
    const cells = this.getCells();
    const cell = cells[limitIndex(this.column, cells)];
    this.body.querySelector('[tabindex="0"]')?.setAttribute('tabindex', '-1');
    cell?.setAttribute('tabindex', '0');
    return cell;
  }

  /** Stay with a node whose row has moved. @param {string} node */
  followNode(node) {
    const names = [...this.body.children].map((row) => row.getAttribute('data-node'));
    if (names[this.row] !== node && names.includes(node)) this.row = names.indexOf(node);
  }

  /** @param {HTMLElement} cell */
  followFocus(cell) {
    if (cell.tabIndex === 0 || !cell.parentElement) return;
    this.row = [...this.body.children].indexOf(cell.parentElement);
    this.column = this.getCells().indexOf(cell);
    this.placeTabStop();
  }

  /** @param {KeyboardEvent} event */
  handleKey(event) {
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    const isPress = event.key === 'Enter' || (event.key === ' ' && this.placeTabStop()?.dataset.action === 'guess');
    if (!isPress && !(event.key in MOVES)) return;
    event.preventDefault();
    event.stopPropagation();
    if (isPress) return this.placeTabStop()?.click();
    const [[down, right], rows, cells] = [MOVES[event.key], this.body.children, this.getCells()];
    this.row = limitIndex(limitIndex(this.row, rows) + down, rows);
    if (right) this.column = limitIndex(limitIndex(this.column, cells) + right, cells);
    this.placeTabStop()?.focus();
  }
}
