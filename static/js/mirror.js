// @ts-check
// On every page of a mirror: keeps its status current.
import { announce } from './dom.js';
import { running } from './transport.js';

const POLL_MS = 2000;
const TIMEOUT_MS = 10_000;
const UNREACHABLE = 'This page cannot reach Podium, or your login has ended. The mirror may be stale.';

const banner = /** @type {HTMLElement} */ (document.querySelector('[data-mirror-status]'));
const status = /** @type {HTMLElement} */ (document.getElementById('mirror-status'));

/** @returns {Promise<HTMLElement | null>} */
async function fetchStatus() {
  try {
    const response = await fetch(banner.dataset.mirrorStatus ?? '', { signal: AbortSignal.timeout(TIMEOUT_MS) });
    return new DOMParser().parseFromString(await response.text(), 'text/html').getElementById(status.id);
  } catch {
    return null;
  }
}

/** @param {import('./store.js').Store} store */
async function refreshStatus(store) {
  const fresh = await fetchStatus();
  const isStale = fresh?.dataset.stale !== 'no';
  if (fresh?.textContent !== status.textContent) status.replaceChildren(...(fresh ? fresh.childNodes : [UNREACHABLE]));
  if (isStale !== banner.classList.contains('banner-warn')) announce(status.textContent);
  banner.classList.toggle('banner-warn', isStale);
  if (fresh && !store.state.past) store.dispatch({ type: 'tick', now_us: Number(fresh.dataset.synced) });
  setTimeout(() => refreshStatus(store), POLL_MS);
}

running.then(({ store }) => setTimeout(() => refreshStatus(store), POLL_MS));
