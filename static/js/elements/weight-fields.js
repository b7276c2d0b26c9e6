// @ts-check
// The weight in a score column's heading.
import { h } from '../dom.js';
import { sendRequest } from '../http.js';
import { getCycleKey, getProfileWeights, getScoredCycle, MAX_WEIGHT, needsAllScores, readDraft } from '../weights.js';

/** @typedef {{state: import('../weights.js').State, dispatch: (action: object) => void} & EventTarget} Store */

/** @param {Store} store @param {import('../weights.js').Draft | null} draft */
export function setDraft(store, draft) {
  for (const card of document.querySelectorAll('dialog[open] explain-card')) card.closest('dialog')?.close(); // its total is out of date
  store.dispatch({ type: 'part', part: { draft } });
}

/** A weight that cannot be edited. @param {{weight: number}} column */
export const buildFixedWeight = ({ weight }) => h('span', { class: 'weight-field' }, `×${weight}`);

export class WeightFields {
  requestedKey = '';
  focusedPlugin = '';

  /** @param {HTMLElement & {update: (state: any) => void}} host the view that holds the fields @param {Store} store @param {string} base */
  constructor(host, store, base) {
    this.host = host;
    this.store = store;
    this.base = base;
    for (const type of ['input', 'focusin', 'keydown', 'pointerover']) host.addEventListener(type, this);
  }

  /** Changes whenever the fields must be built again for the same cycle. */
  get version() {
    const { draft, allScores, cluster } = this.store.state;
    return JSON.stringify([draft, draft && allScores?.rows && allScores.key, cluster.weights, cluster.wanted]);
  }

  /** @param {{name: string, weight: number, state: string}} column */
  build(column) {
    const { state } = this.store;
    const cycle = getScoredCycle(state);
    if (!cycle || state.cluster.wanted === 'running') return buildFixedWeight(column);
    const { name } = column;
    const draft = readDraft(state);
    const used = cycle.algorithms.find((candidate) => candidate.name === name)?.weight ?? 0;
    const saved = getProfileWeights(state, cycle)?.[name] ?? used;
    const value = draft?.texts[name] ?? String(draft ? saved : used);
    const input = h('input', {
      class: 'input',
      type: 'number',
      min: 0,
      max: MAX_WEIGHT,
      value,
      autocomplete: 'off',
      'data-weight': name,
      'data-long': value.length > 2,
      'data-changed': value !== String(used),
      'aria-label': `Weight of ${name}`,
      'aria-invalid': draft?.invalid.includes(name) && 'true',
    });
    const next = saved !== used && h('span', { class: 'weight-next' }, saved ? `now ×${saved}` : 'now off');
    return h('span', { class: 'weight-field' }, h('span', { 'aria-hidden': 'true' }, '×'), input, next);
  }

  /** Call after `morph`, which sets only the attribute. A field that was typed in no longer follows that. */
  syncValues() {
    for (const input of this.host.querySelectorAll('input')) {
      if (!input.dataset.weight) continue;
      if (input.value !== input.defaultValue) input.value = input.defaultValue;
      if (input.dataset.weight !== this.focusedPlugin) input.blur(); // a new cycle may reuse the field for another plugin
    }
  }

  /** @param {Event} event */
  handleEvent(event) {
    const input = event.target;
    if (!(input instanceof HTMLInputElement) || !input.dataset.weight) return;
    if (event instanceof KeyboardEvent) return this.handleKey(event);
    this.loadAllScores();
    if (event.type === 'pointerover') return;
    this.focusedPlugin = input.dataset.weight;
    if (event.type === 'focusin') return input.select();
    const { state } = this.store;
    const texts = { ...readDraft(state)?.texts, [input.dataset.weight]: input.value };
    setDraft(this.store, { key: getCycleKey(getScoredCycle(state)), texts });
    this.host.update(this.store.state); // now, instead of in the time of the next frame
  }

  /** Enter goes to Apply without pressing it: many users end a number with Enter. @param {KeyboardEvent} event */
  handleKey(event) {
    if (event.key !== 'Enter') return;
    event.preventDefault();
    requestAnimationFrame(() => document.querySelector('weight-preview')?.querySelector('button')?.focus());
  }

  async loadAllScores() {
    const cycle = getScoredCycle(this.store.state);
    const key = getCycleKey(cycle);
    const { allScores } = this.store.state;
    if (!cycle || !needsAllScores(cycle) || key === this.requestedKey) return;
    if (allScores?.key === key && allScores.rows) return;
    this.requestedKey = key;
    const response = await sendRequest(`${this.base}cycles/${cycle.number}/scores.json`).catch(() => null);
    const rows = response?.ok ? await response.json().catch(() => null) : null;
    if (key !== this.requestedKey) return;
    this.requestedKey = '';
    this.store.dispatch({ type: 'part', part: { allScores: { key, rows: rows?.totals ? rows : null } } });
  }
}
