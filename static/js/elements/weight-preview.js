// @ts-check
// The line below a cycle's scores: what edited weights would do, with Rerun and Discard.
import { isMirror, postCommand, postPastEdit } from '../commands.js';
import { announce, h, sentence } from '../dom.js';
import { morph } from '../morph.js';
import { describeInvalid, describePreview, describeProfileChange, suggestWeight } from '../weight-sentences.js';
import { getCycleKey, getPreview, getProfileWeights, getScoredCycle, listScored, readDraft } from '../weights.js';
import { setDraft } from './weight-fields.js';

/** @typedef {import('./weight-fields.js').Store} Store */
/** @typedef {import('../weights.js').State} State */
/** @typedef {NonNullable<ReturnType<typeof readDraft>>} Draft */

const { dataset } = document.documentElement;

/** What a real scheduler did, or what led to the snapshot, cannot be replaced. @param {Draft['cycle']} cycle */
const needsBranch = (cycle) => isMirror() || cycle.popped_seq <= Number(dataset.snapshot);

/** Why this user cannot rerun the cycle, or ''. @param {State} state @param {Draft['cycle']} cycle */
function describeObstacle(state, cycle) {
  if (!getProfileWeights(state, cycle)) return describeProfileChange(cycle, null);
  if (!dataset.user) return 'Log in to rerun it.';
  if (!('mayEdit' in dataset)) return 'A rerun needs the “Can change cluster” permission.';
  return needsBranch(cycle) && !document.querySelector('[data-branch]') ? 'A rerun needs the “Can add cluster” permission.' : '';
}

class WeightPreview extends HTMLElement {
  store = /** @type {Store} */ ({});
  base = '';
  stepper = /** @type {import('../stepper.js').Stepper} */ ({});
  isSaving = false;

  /** @param {Store} store @param {{base: string, stepper: import('../stepper.js').Stepper}} page */
  start(store, { base, stepper }) {
    this.stepper = stepper;
    this.store = store;
    this.base = base;
    this.tabIndex = -1;
    store.addEventListener('change', () => {
      const { draft, cluster } = store.state;
      if (!draft) return;
      if (cluster.wanted === 'running' || draft.key !== getCycleKey(getScoredCycle(store.state))) setDraft(store, null);
    });
    const discardOnEscape = (/** @type {KeyboardEvent} */ { key }) => {
      if (key === 'Escape' && store.state.draft && !document.querySelector('dialog[open], .menu[open]')) this.endPreview();
    };
    document.addEventListener('keydown', discardOnEscape, { capture: true }); // before the same key closes a dialog
  }

  /** @param {State} state */
  update(state) {
    const cycle = getScoredCycle(state);
    this.hidden = !cycle || state.cluster.wanted === 'running';
    if (!cycle || this.hidden) return;
    const draft = readDraft(state);
    if (draft) return this.showDraft(state, draft);
    const saved = getProfileWeights(state, cycle);
    const change = describeProfileChange(cycle, saved);
    const rerun = change && saved && !describeObstacle(state, cycle) ? [this.createRerun(cycle, saved)] : [];
    if (change) this.show('saved', '', change, ...rerun);
    else this.show('hint', '', suggestWeight(cycle));
  }

  /** @param {State} state @param {Draft} draft */
  showDraft(state, draft) {
    const discard = h('button', { class: 'button', type: 'button', title: 'Discard  Esc', onclick: () => this.endPreview() }, 'Discard');
    const invalid = describeInvalid(draft);
    if (invalid) return this.show('preview', 'Preview: ', invalid, discard);
    const preview = getPreview(state);
    if (!preview) {
      const hasFailed = state.allScores?.key === getCycleKey(draft.cycle);
      return this.show('preview', 'No preview yet: ', hasFailed ? 'the scores could not be loaded. Edit a weight to retry.' : 'loading all scores.', discard);
    }
    const obstacle = describeObstacle(state, draft.cycle);
    if (obstacle) return this.show('preview', 'Preview: ', `${describePreview(preview)} ${obstacle}`, discard);
    this.show('preview', 'Preview: ', describePreview(preview), this.createRerun(draft.cycle, draft.weights), discard);
  }

  /** @param {Draft['cycle']} cycle @param {Draft['weights']} all */
  createRerun(cycle, all) {
    const weights = Object.fromEntries(listScored(cycle).map(({ name }) => [name, all[name]]));
    const command = { command: 'weights', profile: cycle.profile, weights };
    const title = 'Go back to just before this cycle, and continue with the latest profile and these weights';
    const onclick = () => this.rerun(cycle, command);
    return h('button', { class: 'button button-primary', type: 'button', title, onclick }, needsBranch(cycle) ? 'Rerun in a branch' : 'Rerun');
  }

  /** @param {string} kind @param {string} label @param {string} text @param {Node[]} buttons */
  show(kind, label, text, ...buttons) {
    const line = h('p', {}, h('b', {}, label), sentence(text));
    if (label && line.textContent !== this.firstChild?.textContent) announce(line.textContent);
    if (this.dataset.state !== kind) this.dataset.state = kind;
    morph(this, line, ...buttons);
  }

  endPreview() {
    if (this.contains(document.activeElement)) this.focus({ preventScroll: true }); // the buttons are about to go
    setDraft(this.store, null);
  }

  /** Save the weights just before the cycle, schedule its pod again, and show that. @param {Draft['cycle']} cycle @param {object} command */
  async rerun(cycle, command) {
    if (this.isSaving) return;
    this.isSaving = true;
    const base = await this.saveBefore(cycle, command);
    if (base) this.report(await postCommand(base, { command: 'next' }));
    this.isSaving = false;
    if (!base) return;
    this.endPreview();
    if (base === location.pathname) this.stepper.goTo(null);
    else location.assign(base);
  }

  /** Return the address of the cluster that has the weights, or '' after an error. @param {Draft['cycle']} cycle @param {object} command */
  async saveBefore(cycle, command) {
    const seq = cycle.popped_seq - 1;
    if (!needsBranch(cycle)) return this.report(await postPastEdit(this.base, seq, command)) ? this.base : '';
    const branch = await postCommand(this.base, { command: 'branch', seq });
    return this.report(branch) && this.report(await postCommand(branch.address, command)) ? branch.address : '';
  }

  /** Show an answer's error, and return whether it has none. @param {{ok: boolean, error?: string}} answer */
  report({ ok, error = '' }) {
    this.store.dispatch({ type: 'command', command: { error } });
    return ok;
  }
}

customElements.define('weight-preview', WeightPreview);
