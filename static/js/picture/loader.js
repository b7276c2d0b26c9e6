// @ts-check
// Keeps the store's `picture` that of the shown moment. A step to a cycle loads nothing, and a run loads once a second.
import { hasForecast, mayDrawForecast } from '../forecast.js';
import { askWithStatus, waitForParts } from '../parts.js';
import { wantsPicture } from '../shown-cycle.js';
import { read } from '../source.js';
import { isStreaming } from '../swap.js';

const RUN_INTERVAL_MS = 1000;

/** At the end of a run, the picture says whether a workload was harmed, which outranks a cycle. @param {any} state */
function needsPicture(state) {
  if (wantsPicture(state)) return true;
  const { cluster, cycle, ui } = state;
  return cluster.is_at_rest && Boolean(cycle) && ui.cycleSeq !== cluster.seq && !isStreaming(state);
}

/** @param {{cluster: {seq: number}, hidesAnswers?: boolean}} state */
const locatePresent = ({ cluster, hidesAnswers }) => `bricks.json?at=${cluster.seq}${hidesAnswers ? '&hide=1' : ''}`;
/** @param {any} state */
const locateForecast = ({ cluster }) => `edits/forecast/bricks.json?at=${cluster.seq}`;
/** @param {any} state */
export const locatePicture = (state) => (hasForecast(state) ? locateForecast(state) : locatePresent(state));

/** Whether the user has taken one step, and that was a cycle. @param {any} before @param {any} after */
function isStepToCycle(before, after) {
  if (after.cluster.seq === before.cluster.seq || after.step_rows) return false;
  const cycles = (after.cycle?.number ?? 0) - (before.cycle?.number ?? 0);
  return cycles <= 1 && !isStreaming(before) && !isStreaming(after);
}

class PictureLoader {
  isLoading = false;
  forecasts = 0;
  /** What was known of the forecast when the picture was asked for. */
  knowledge = '';

  /** @param {import('../store.js').Store} store @param {string} base */
  constructor(store, base) {
    this.store = store;
    this.base = base;
    this.previous = store.state;
  }

  describeKnowledge() {
    return `${this.forecasts} ${this.store.state.status?.text}`;
  }

  isCurrent() {
    const { picture } = this.store.state;
    if (picture?.address !== locatePicture(this.store.state)) return false;
    return !picture.is_awaited || this.knowledge === this.describeKnowledge();
  }

  /** Return the addresses that the status line's request should answer too. */
  listParts() {
    const { state } = this.store;
    const paths = [];
    if (needsPicture(state) && !this.isCurrent()) paths.push(locatePresent(state));
    if (mayDrawForecast(state) && state.step_rows) paths.push(locateForecast(state));
    return paths.map((path) => this.base + path);
  }

  /** @param {object} part */
  publish(part) {
    this.store.dispatch({ type: 'part', part });
  }

  follow() {
    const { previous, store } = this;
    const { state } = store;
    this.previous = state;
    if (isStepToCycle(previous, state)) {
      store.dispatch({ type: 'ui', ui: { cycleSeq: state.cluster.seq } });
    } else if (state.hidesAnswers && state.picture && !state.picture.hidesAnswers) {
      this.publish({ picture: null });
    } else if (!state.isPictureBehind && !wantsPicture(state) && state.picture?.seq !== state.cluster.seq) {
      this.publish({ isPictureBehind: true });
    } else if (state.isPictureBehind && this.isCurrent()) {
      this.publish({ isPictureBehind: false });
    } else {
      this.load();
    }
  }

  async load() {
    const { store } = this;
    if (this.isLoading || !needsPicture(store.state) || this.isCurrent()) return;
    this.isLoading = true;
    await waitForParts(store);
    if (needsPicture(store.state)) await this.fetchPicture();
    if (isStreaming(store.state)) await new Promise((resolve) => setTimeout(resolve, RUN_INTERVAL_MS));
    this.isLoading = false;
    this.load();
  }

  async fetchPicture() {
    const { cluster, hidesAnswers } = this.store.state;
    const address = locatePicture(this.store.state);
    this.knowledge = this.describeKnowledge();
    const response = await read(this.base + address).catch(() => null);
    const answer = response?.ok && (await response.json().catch(() => null));
    const picture = { ...(answer || { seq: cluster.seq, hasFailed: true }), address, hidesAnswers };
    this.publish({ picture, isPictureBehind: false });
  }
}

/** @param {import('../store.js').Store} store @param {string} base */
export function followPicture(store, base) {
  const loader = new PictureLoader(store, base);
  const first = JSON.parse(document.getElementById('first-picture')?.textContent ?? 'null');
  if (first) loader.publish({ picture: { ...first, address: locatePresent({ cluster: first }) } });
  askWithStatus(() => loader.listParts());
  store.addEventListener('forecast', () => {
    loader.forecasts += 1;
    loader.load();
  });
  store.addEventListener('change', () => loader.follow());
  loader.follow();
}
