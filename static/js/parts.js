// @ts-check
// On a small cluster, a request costs the server more than its answer does. So the status line's request brings what the
// other panels need at the same moment, and they read that instead of asking. See dashboard/status/parts.py.
import { isSaved } from './address.js';
import { setAnswers } from './source.js';
import { isStreaming } from './swap.js';

const [MAX_NODES, MAX_PODS] = [24, 200];
const PATIENCE_MS = 800;

/** @type {(() => string[])[]} */
const askers = [];
const getBase = () => document.documentElement.dataset.base ?? '';

/** @param {any} state */
const sharesRequest = (state) =>
  !isSaved && !isStreaming(state) && state.cluster.node_count <= MAX_NODES && state.cluster.pod_count <= MAX_PODS;

/** @param {() => string[]} listAddresses returns those that a panel may read for the shown moment */
export function askWithStatus(listAddresses) {
  askers.push(listAddresses);
}

/** @param {any} state */
export function listParts(state) {
  if (!sharesRequest(state)) return [];
  return askers.flatMap((listAddresses) => listAddresses()).map((address) => address.slice(getBase().length));
}

/** @param {Document | null} answer @param {() => boolean} isCurrent whether the page still shows the moment that was asked about */
export function keepParts(answer, isCurrent) {
  const bodies = JSON.parse(answer?.getElementById('status-parts')?.textContent ?? '{}');
  const byAddress = new Map(Object.entries(bodies).map(([address, body]) => [getBase() + address, body]));
  setAnswers((address) => (isCurrent() ? byAddress.get(address) : undefined));
}

/** Wait for the status line of the shown moment, if it brings parts and is not slow. @param {import('./store.js').Store} store */
export async function waitForParts(store) {
  const isOnItsWay = () => sharesRequest(store.state) && store.state.status?.seq !== store.state.cluster.seq;
  if (!isOnItsWay()) return;
  const listening = new AbortController();
  await new Promise((resolve) => {
    setTimeout(resolve, PATIENCE_MS);
    store.addEventListener('change', () => isOnItsWay() || resolve(null), { signal: listening.signal });
  });
  listening.abort();
}
