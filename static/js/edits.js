// @ts-check
// Keeps the header's list of edits and the latest edit's forecast current.
import { ForecastBar } from './forecast.js';
import { refreshPage } from './page-refresh.js';
import { then } from './past.js';
import { fetched, fill, follow } from './swap.js';

/**
 * Returns the address of a part of this page, at the moment that the page shows.
 * @param {string | undefined} url
 */
const locatePart = (url) => then(`${url}?${new URLSearchParams({ next: location.pathname + location.search })}`);

/** @param {HTMLElement} menu */
async function refreshMenu(menu) {
  const fresh = (await fetched(locatePart(menu.dataset.url)))?.getElementById(menu.id);
  if (!fresh || fresh.dataset.key === menu.dataset.key) return;
  menu.dataset.key = fresh.dataset.key;
  fill(menu, fresh);
}

/** @param {import('./store.js').Store} store */
export function startEditMenu(store) {
  const menu = document.getElementById('edit-menu');
  if (!menu) return;
  /** @param {{seq: number, wanted?: string}} cluster */
  const getVersion = ({ seq, wanted }) => (wanted === 'running' ? 0 : seq);
  const slot = document.getElementById('forecast');
  const bar = slot && new ForecastBar(slot, (path) => locatePart(`${slot.dataset.url}${path}`));
  const refresh = async () => {
    await refreshMenu(menu);
    if (slot?.firstElementChild || !menu.querySelector('.edit-chip-empty')) await bar?.refresh();
  };
  slot?.addEventListener('forecast', () => document.querySelector('[data-reads-forecast]') && refreshPage());
  const offerPicture = () => {
    const forecastSeq = Number(slot?.querySelector('[data-drawn-at]')?.getAttribute('data-drawn-at') ?? 0);
    if (forecastSeq !== (store.state.forecastSeq ?? 0)) store.dispatch({ type: 'part', part: { forecastSeq } });
  };
  slot?.addEventListener('shown', offerPicture);
  offerPicture();
  bar?.complete();
  follow(store, refresh, getVersion);
}
