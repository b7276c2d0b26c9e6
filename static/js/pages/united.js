// @ts-check
// A UnitedDeployment's page. The server previews each edit, and renders the page again when the cluster changes.
import { startCopying } from '../copy.js';
import { announce } from '../dom.js';
import { awaitFindings } from '../findings.js';
import { IN_BACKGROUND, swap } from '../swap.js';
import { startTransport } from '../transport.js';
import { restoreFlow, startFlow } from '../united-flow.js';
import { showNow, startUnitedFolds } from '../united-folds.js';
import { buildAddress, getSliderLimit, refreshForm, startForm } from '../united-form.js';

const REFRESH_MS = 500;
const { store } = startTransport(undefined, { isScripted: true });
let loading = /** @type {Promise<void> | null} */ (null);
let isStale = false;
let isEdited = false;

/** Load the page for the current edits. Calls during a request lead to one more, so a drag cannot flood the server. */
function refresh() {
  isStale = true;
  loading ??= loadUntilCurrent().finally(() => (loading = null));
  return loading;
}

function preview() {
  isEdited = true;
  return refresh();
}

async function loadUntilCurrent() {
  const heading = readHeading();
  while (isStale) {
    isStale = false;
    const url = buildAddress();
    if (isEdited) history.replaceState(null, '', url);
    url.searchParams.set('scale', getSliderLimit());
    const response = await fetch(url, IN_BACKGROUND).catch(() => null);
    const isAbsent = response?.status === 404;
    document.getElementById('u-absent')?.toggleAttribute('hidden', !isAbsent);
    document.querySelector('.ud-page')?.toggleAttribute('hidden', isAbsent);
    if (isAbsent && !url.searchParams.has('at')) return reload(); // it was deleted, which its page explains
    const text = response?.ok ? await response.text().catch(() => '') : '';
    if (!text || document.documentElement.dataset.editing === 'saved') continue; // the drawer is loading its result
    const page = new DOMParser().parseFromString(text, 'text/html');
    swap(page);
    refreshForm(page);
    restoreFlow();
    document.dispatchEvent(new Event('swapped'));
  }
  if (readHeading() !== heading && (isEdited || store.state.cluster.wanted !== 'running')) announce(readHeading());
  isEdited = false;
}

/** Reload the page, but only once the drawer is closed, because its form would be lost. */
function reload() {
  const root = document.documentElement;
  const reloadIfClosed = () => root.hasAttribute('data-editing') || location.reload();
  new MutationObserver(reloadIfClosed).observe(root, { attributeFilter: ['data-editing'] });
  reloadIfClosed();
}

const readHeading = () => document.getElementById('u-sentence')?.textContent ?? '';

let shownSeq = store.state.cluster.seq;
let refreshTimer = 0;
let lastDuration = 0;

// A server that takes long to render the page is asked less often.
function followCluster() {
  if (refreshTimer || store.state.cluster.seq === shownSeq) return;
  document.querySelector('.ud-page')?.setAttribute('aria-busy', 'true');
  refreshTimer = setTimeout(
    async () => {
      shownSeq = store.state.cluster.seq;
      const start = performance.now();
      await refresh();
      lastDuration = performance.now() - start;
      refreshTimer = 0;
      document.querySelector('.ud-page')?.removeAttribute('aria-busy');
      followCluster();
    },
    store.state.cluster.wanted === 'running' || document.documentElement.dataset.mirror
      ? Math.max(REFRESH_MS, 4 * lastDuration)
      : 0,
  );
}

startForm(preview);
startFlow(refresh);
startUnitedFolds();
awaitFindings(refresh);
startCopying();
store.addEventListener('change', followCluster);
store.addEventListener('change', () => showNow(store.state.cluster.now_us));
