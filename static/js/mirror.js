// @ts-check
// On every page of a mirror: keeps its status current.
import { announce } from './dom.js';
import { pollAddress } from './polling.js';
import { running } from './transport.js';

const POLL_MS = 2000;
const UNREACHABLE = 'This page cannot reach Podium, or your login has ended. The mirror may be stale.';

const banner = /** @type {HTMLElement} */ (document.querySelector('[data-mirror-status]'));
const status = /** @type {HTMLElement} */ (document.getElementById('mirror-status'));

/** @param {import('./store.js').Store} store @param {string | null} html null without an answer */
function showStatus(store, html) {
  const fresh = new DOMParser().parseFromString(html ?? '', 'text/html').getElementById(status.id);
  const isStale = fresh?.dataset.stale !== 'no';
  if (fresh?.textContent !== status.textContent) status.replaceChildren(...(fresh ? fresh.childNodes : [UNREACHABLE]));
  if (isStale !== banner.classList.contains('banner-warn')) announce(status.textContent);
  banner.classList.toggle('banner-warn', isStale);
  if (fresh && !store.state.past) store.dispatch({ type: 'tick', now_us: Number(fresh.dataset.synced) });
}

running.then(({ store }) =>
  pollAddress(banner.dataset.mirrorStatus ?? '', { everyMs: POLL_MS }, (html) => showStatus(store, html))
);
