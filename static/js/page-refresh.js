// @ts-check
// Keeps a page that the server renders at the moment that the clock shows.
import { ServerNode } from './patch.js';
import { sendRequest } from './http.js';
import { follow, IN_BACKGROUND, isPlaying, swap } from './swap.js';

const CONTENT = 'main > .doc';
const LEAVING_MS = 3000; // a sent form leads to another page, which a refresh of this one would only delay
const FAILED = 'This page could not be updated, and shows another moment. Reload it.';

const { dataset } = document.documentElement;
const content = dataset.base ? document.querySelector(CONTENT) : null;
const serverContent = content && new ServerNode(content);
let shownAt = dataset.at;
let hasFailed = false;
/** @type {Element | null} says why the content is hidden */
let absence = null;
/** @type {{refresh: () => Promise<unknown>, duringRun: boolean}} */
let follower = { refresh: refreshPage, duringRun: false };

/**
 * Follow the cluster in the page's own way, and now and then during a run. Other pages wait for the run's end.
 * @param {() => Promise<unknown>} refresh
 */
export function followPage(refresh = refreshPage) {
  follower = { refresh, duringRun: true };
}

/** @param {string} address */
function isAnotherClusterPage(address) {
  const { pathname } = new URL(address);
  return pathname !== location.pathname && pathname.startsWith(dataset.base ?? '');
}

/** Return this page as it is now. Return null if that fails, or if its object is absent or has moved, which is then shown. */
export async function fetchPage() {
  const response = await sendRequest(location.href, IN_BACKGROUND).catch(() => null);
  if (response?.redirected && isAnotherClusterPage(response.url)) {
    location.replace(response.url);
    return null;
  }
  const page = new DOMParser().parseFromString((await response?.text().catch(() => '')) ?? '', 'text/html');
  const fresh = page.documentElement.dataset.page === dataset.page ? page.querySelector(CONTENT) : null;
  hasFailed = !fresh;
  if (!fresh || dataset.editing === 'saved') return null; // the drawer is loading its result
  if (!response?.ok) showAbsence(fresh);
  else if (content?.hasAttribute('data-error')) location.reload(); // an error page lacks the scripts
  else return page;
  return null;
}

/** @param {Element | null} error the content of an error page, or null to show this page's own again */
function showAbsence(error) {
  absence?.remove();
  absence = error;
  content?.toggleAttribute('hidden', Boolean(error));
  if (!error) return;
  error.querySelector('.error-code')?.remove();
  error.querySelector('h1')?.replaceChildren('Not available at this step');
  content?.after(error);
}

/** Put a fetched page in place, and return what `swap` does. @param {Document} page */
export function showPage(page) {
  const position = { left: scrollX, top: scrollY };
  const focused = document.activeElement;
  showAbsence(null);
  if (page.documentElement.dataset.at !== shownAt) expireParts();
  shownAt = page.documentElement.dataset.at;
  serverContent?.patch(/** @type {Element} */ (page.querySelector(CONTENT)));
  const parts = swap(page);
  document.dispatchEvent(new Event('swapped'));
  if (focused instanceof HTMLElement && focused !== document.body && document.activeElement === document.body) {
    (focused.isConnected ? focused : document.getElementById('page'))?.focus({ preventScroll: true });
  }
  if (scrollY !== position.top) scrollTo({ ...position, behavior: 'instant' });
  return parts;
}

/** Links, forms and dry runs belong to one position in the history, even where a part's key stays. */
function expireParts() {
  for (const part of document.querySelectorAll('main [data-swap][data-key]')) part.setAttribute('data-key', 'expired');
  for (const part of document.querySelectorAll('main [data-keep]')) part.removeAttribute('data-keep');
}

/** Return whether fetching the page again brings all of it up to date. */
export const canRefresh = () => content !== null && !('posted' in dataset) && !content.hasAttribute('data-scripted');

export async function refreshPage() {
  const page = await fetchPage();
  if (page) showPage(page);
}

/** @param {import('./store.js').Store} store @param {boolean} isScripted whether the page draws itself from the store */
export function startPageRefresh(store, isScripted) {
  if (isScripted || !content || !canRefresh()) return;
  let leaving = Promise.resolve();
  addEventListener('submit', (event) => {
    if (!event.defaultPrevented) leaving = new Promise((resolve) => setTimeout(resolve, LEAVING_MS));
  });
  const isWaiting = () => !follower.duringRun && isPlaying(store.state);
  const refresh = async () => {
    await leaving;
    if (isWaiting()) return store.dispatch({ type: 'part', part: { isPageWaiting: true } });
    content.ariaBusy = 'true';
    await follower.refresh();
    content.ariaBusy = null;
    store.dispatch({ type: 'part', part: { isPageWaiting: false } });
    if (hasFailed || store.state.command.error === FAILED) {
      store.dispatch({ type: 'command', command: { error: hasFailed ? FAILED : '' } });
    }
  };
  store.addEventListener('change', (event) => {
    const { link } = /** @type {CustomEvent} */ (event).detail;
    if (hasFailed && link?.state === 'live') refresh(); // the connection is back
  });
  follow(store, refresh, ({ seq }) => `${seq} ${store.state.past} ${isPlaying(store.state)}`);
}
