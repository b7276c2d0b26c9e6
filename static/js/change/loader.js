// @ts-check
// Keeps the store's `editPicture` that of the shown moment. A step to a cycle loads nothing, and a run loads once a second at most.
import { hasForecast, mayDrawForecast } from '../forecast.js';
import { askWithStatus, waitForParts } from '../parts.js';
import { getShownCycle } from '../shown-cycle.js';
import { read } from '../source.js';
import { isStreaming } from '../swap.js';

export const MAX_ROWS = 24; // as in dashboard/rows/nodes.py
const RUN_INTERVAL_MS = 1000;

/** @param {any} state */
function needsPicture(state) {
  if (isStreaming(state)) return state.map.node_count > MAX_ROWS && !getShownCycle(state);
  if (state.step_rows) return true;
  return !state.past && state.ui.cycleSeq !== state.cluster.seq; // an edit's run may have ended
}

/** @param {any} state */
function locatePicture(state) {
  const query = new URLSearchParams({ at: state.cluster.seq });
  if (!hasForecast(state)) return `edit-picture.json?${query}`;
  if (state.ui.find?.trim()) query.set('q', state.ui.find.trim());
  return `edits/forecast/picture.json?${query}`;
}

/** @param {import('../store.js').Store} store @param {string} base */
export function followEditPicture(store, base) {
  let [loaded, isLoading, previous, forecasts] = ['', false, store.state, 0];
  const identifyRequest = () => `${locatePicture(store.state)} ${store.state.editPicture?.is_awaited ? [forecasts, store.state.status?.text] : ''}`;

  const load = async () => {
    if (isLoading || !needsPicture(store.state) || loaded === identifyRequest()) return;
    isLoading = true;
    await waitForParts(store);
    isLoading = needsPicture(store.state);
    if (!isLoading) return;
    loaded = identifyRequest();
    const { seq } = store.state.cluster;
    const response = await read(base + locatePicture(store.state)).catch(() => null);
    const editPicture = (response?.ok && (await response.json().catch(() => null))) || { seq };
    if (!editPicture.is_awaited) loaded = `${loaded.split(' ')[0]} `;
    store.dispatch({ type: 'part', part: { editPicture } });
    if (isStreaming(store.state)) await new Promise((resolve) => setTimeout(resolve, RUN_INTERVAL_MS));
    isLoading = false;
    load();
  };

  askWithStatus(() => {
    const { state } = store;
    if (!needsPicture(state)) return [];
    const paths = mayDrawForecast(state) ? ['edit-picture.json', 'edits/forecast/picture.json'] : ['edit-picture.json'];
    return paths.map((path) => `${base}${path}?at=${state.cluster.seq}`);
  });
  store.addEventListener('forecast', () => {
    forecasts += 1;
    load();
  });
  store.addEventListener('change', () => {
    const [before, { cycle, cluster, step_rows: stepRows }] = [previous, store.state];
    previous = store.state;
    const cycles = (cycle?.number ?? 0) - (before.cycle?.number ?? 0);
    const isStepped = cluster.seq !== before.cluster.seq && cycles <= 1 && !isStreaming(before) && !isStreaming(store.state);
    if (isStepped && !stepRows) store.dispatch({ type: 'ui', ui: { cycleSeq: cluster.seq } });
    else load();
  });
  load();
}
