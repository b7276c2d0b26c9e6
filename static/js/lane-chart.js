// Pending pods over time: the server draws it, after the page, and again when the log has grown or another view is chosen.
import { h } from './dom.js';
import { alike, setQuery } from './query.js';
import { fetched, follow, swap } from './swap.js';

export function startLaneChart(store, base) {
  const chart = document.getElementById('q-counts');
  const buttons = document.querySelectorAll('[data-over]');
  const rows = () => chart.querySelector('.data-table-wrap');
  const fold = chart.closest('details');
  let asked = 0;

  async function look() {
    if (!fold.open) return;
    const turn = ++asked;
    const part = await fetched(alike(`${base}queue/counts/`, ['at', 'over']));
    if (turn !== asked) return;
    const top = rows()?.scrollTop;
    if (part) swap(part);
    else chart.replaceChildren(h('p', { class: 'dim lane-chart-none' }, 'The counts could not be loaded. Choose a view to try again.'));
    rows()?.scrollTo({ top, behavior: 'instant' });
  }

  for (const button of buttons)
    button.addEventListener('click', () => {
      for (const one of buttons) one.setAttribute('aria-pressed', one === button);
      setQuery({ over: button.dataset.over });
      look();
    });
  fold.addEventListener('toggle', look);
  follow(store, look);
  look();
}
