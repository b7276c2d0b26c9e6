// @ts-check
// Keeps the header's list of edits current.
import { askWithStatus, waitForParts } from './parts.js';
import { then } from './past.js';
import { fetched, fill, follow } from './swap.js';

/**
 * Returns the address of a part of this page, at the moment that the page shows.
 * @param {string | undefined} url
 */
const locatePart = (url) => then(`${url}?${new URLSearchParams({ next: location.pathname + location.search })}`);

/** @param {import('./store.js').Store} store @param {HTMLElement} menu */
async function refreshMenu(store, menu) {
  await waitForParts(store);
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
  askWithStatus(() => [locatePart(menu.dataset.url)]);
  store.addEventListener('forecast', () => refreshMenu(store, menu));
  follow(store, () => refreshMenu(store, menu), getVersion);
}
