// The cells of the score matrix: the Plotly heatmap, a cell to open by mouse or by keys, a sentence for readers.
import { draw, loadPlotly, look, sketch } from '../charts/plot.js';
import { heatmap } from '../charts/heatmap.js';
import { partAt } from '../charts/total-bars.js';
import { morph } from '../morph.js';
import { findBarStart } from '../score-scale.js';
import { column, scaleOf, totalsOf } from '../scores.js';
import { h, icon } from '../dom.js';
import { plural } from '../format.js';
import { MatrixCursor } from './matrix-cursor.js';
import { MatrixTip } from './matrix-tip.js';

export class MatrixPlot {
  // `middle` holds the plot, under it the hatch of skipped columns, above it the cursor.
  constructor(middle, host, { explain, say }) {
    this.host = host;
    this.width = 0; // px; as the element around it was last seen
    this.timer = null;
    this.fault = h('div', { class: 'banner banner-warn matrix-fault', role: 'alert', hidden: true });
    this.tip = new MatrixTip();
    this.cursor = new MatrixCursor({ explain, say, at: (cell, place) => this.point(cell, place) });
    this.skipped = h('div', { class: 'matrix-skipped' });
    middle.prepend(this.skipped);
    middle.append(this.cursor.node);
    document.body.append(this.tip.node);
    host.addEventListener('click', (event) => {
      const cell = this.under(event);
      if (cell) explain(cell.row, cell.at);
    });
    host.addEventListener('pointermove', (event) => this.hover(event.pointerType === 'touch' ? null : this.under(event)));
    host.addEventListener('pointerleave', () => this.hover(null));
  }

  draw(cycle, view) {
    this.cycle = cycle;
    this.view = view;
    this.host.setAttribute('aria-label', summary(cycle));
    this.cursor.draw(cycle, view);
    if (this.cursor.held()) this.point(this.cursor.node, this.cursor.place);
    else this.tip.hide();
    this.redraw();
    const columns = view.layer === 'total' ? [] : cycle.algorithms;
    morph(this.skipped, ...columns.map((_, at) => h('i', { class: isSkipped(cycle, at) && 'cell-skip' })));
  }

  // In a task of its own: not while the browser tells of sizes.
  redrawSoon() {
    this.timer ??= setTimeout(() => {
      this.timer = null;
      this.redraw();
    });
  }

  redraw() {
    const { cycle, view, width } = this;
    if (!cycle) return;
    this.host.style.height = `${view.order.length * view.rowHeight}px`;
    if (!width) return;
    const figure = heatmap(cycle, { ...view, open: openOf(cycle, view.open), width }, look());
    if (view.passing) sketch(this.host, figure);
    else
      draw(this.host, figure).then(
        () => this.fault.toggleAttribute('hidden', true),
        (fault) => this.tell(fault),
      );
  }

  // The sketch needs no Plotly, and stays.
  tell(fault) {
    if (!this.fault.hidden) return;
    this.fault.replaceChildren(icon('warn'), h('p', {}, `${fault.message}. This simplified chart cannot be exported. Reload the page.`));
    this.fault.hidden = false;
  }

  // {row, at: which algorithm, box} of what the pointer is over; null where there is no score.
  under({ clientX, clientY }) {
    const { cycle, view } = this;
    const { top, left, width } = this.host.getBoundingClientRect();
    const [y, share] = [Math.floor((clientY - top) / view.rowHeight), (clientX - left) / width];
    const row = view.order[y];
    if (row === undefined) return null;
    const total = view.layer === 'total';
    const at = total ? partAt(cycle, row, findBarStart(cycle) + share * scaleOf(cycle)) : Math.floor(share * cycle.algorithms.length);
    if (!cycle.algorithms[at] || isSkipped(cycle, at)) return null;
    const wide = total ? width : width / cycle.algorithms.length;
    return { row, at, box: new DOMRect(total ? left : left + at * wide, top + y * view.rowHeight, wide, view.rowHeight) };
  }

  // Once for a cell: a tip that Esc took away stays away.
  hover(cell) {
    const key = cell && `${this.cycle.number} ${cell.row} ${cell.at}`;
    if (key === this.hovered) return;
    this.hovered = key;
    if (cell) this.tip.show(this.cycle, cell.row, cell.at, cell.box);
    else this.tip.hide();
  }

  point(cell, place) {
    if (cell) this.tip.show(this.cycle, this.view.order[place.y], place.x, cell);
    else this.tip.hide();
  }
}

// Reading the charts' code takes the browser a moment: it is done while the page has nothing else to do, not when the
// first scores come. Where it fails, the first figure tries again and says so.
export function ready() {
  const load = () => loadPlotly().catch(() => {});
  if ('requestIdleCallback' in globalThis) requestIdleCallback(load, { timeout: 3000 });
  else setTimeout(load, 500);
}

const isSkipped = (cycle, at) => column(cycle, at, 'raw').kind === 'skip';

function openOf(cycle, cell) {
  if (!cell) return null;
  const row = cycle.rows.names.indexOf(cell.node);
  const at = cycle.algorithms.findIndex((algorithm) => algorithm.name === cell.algorithm);
  return row < 0 || at < 0 ? null : { row, at };
}

function summary(cycle) {
  if (cycle.leaders) return 'Preview of the scores under the edited weights. The Table button shows them as text.';
  const { totals, final } = totalsOf(cycle);
  const leader = totals ? cycle.rows.names[totals.indexOf(Math.max(...totals))] : '';
  const lead = leader
    ? `; ${totals[cycle.rows.names.indexOf(cycle.winner)] === Math.max(...totals) ? cycle.winner : leader} ${final ? 'leads' : 'leads so far'} with ${Math.max(...totals)}`
    : '';
  return `Scores of ${plural(cycle.feasible, 'feasible node')} by ${plural(cycle.algorithms.length, 'plugin')}${lead}. The Table button shows them as text.`;
}
