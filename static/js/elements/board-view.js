// @ts-check
// Switches the board between its three panes and the map and reduce view, which folds the side panes into strips.
import { h, icon } from '../dom.js';
import { count, plural } from '../format.js';
import { morph } from '../morph.js';
import { LANES } from './queue-lane.js';

/** @typedef {{state: any, dispatch: (action: object) => void}} Store */

export const MAP_REDUCE = 'map-reduce';

/** Show the other view, and keep it in the address. @param {Store} store */
export function toggleView(store) {
  const scores = store.state.ui.scores === MAP_REDUCE ? 'heatmap' : MAP_REDUCE;
  const url = new URL(location.href);
  if (scores === MAP_REDUCE) url.searchParams.set('view', scores);
  else url.searchParams.delete('view');
  history.replaceState(history.state, '', url);
  store.dispatch({ type: 'ui', ui: { scores } });
}

class FoldedPane extends HTMLElement {
  /** @type {Store | undefined} */ store;

  /** @param {Store} store */
  start(store) {
    this.store = store;
  }

  /** @param {{ui: {scores: string}, lanes: {name: keyof LANES, count: number}[], map: {node_count: number}}} state */
  update({ ui, lanes, map }) {
    const board = this.closest('.board');
    if (board instanceof HTMLElement && board.dataset.scores !== ui.scores) board.dataset.scores = ui.scores;
    if (ui.scores !== MAP_REDUCE) return;
    const isQueues = this.dataset.pane === 'queues';
    const queues = lanes.filter(({ name }) => name !== 'in_flight' && name !== 'gated');
    const figures = isQueues ? queues.map((lane) => `${LANES[lane.name][0]} ${count(lane.count)}`) : [plural(map.node_count, 'node')];
    const unfold = () => {
      if (this.store) toggleView(this.store);
      document.getElementById('page')?.focus({ preventScroll: true });
    };
    const parts = [icon(isQueues ? 'right' : 'left'), h('b', {}, isQueues ? 'Queues' : 'Cluster'), ...figures.flatMap((text) => [' ', h('span', {}, text)])];
    morph(this, h('button', { type: 'button', title: 'Show the queues and the cluster', onclick: unfold }, parts));
  }
}

customElements.define('folded-pane', FoldedPane);
