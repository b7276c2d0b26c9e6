// @ts-check
// The line below a cycle's scores: what edited weights would do, with Apply and Discard.
import { postCommand } from '../commands.js';
import { announce, h, sentence } from '../dom.js';
import { morph } from '../morph.js';
import { describeInvalid, describePreview, describeProfileChange, suggestWeight } from '../weight-sentences.js';
import { getCycleKey, getPreview, getProfileWeights, getScoredCycle, readDraft } from '../weights.js';
import { setDraft } from './weight-fields.js';

/** @typedef {import('./weight-fields.js').Store} Store */
/** @typedef {import('../weights.js').State} State */
/** @typedef {NonNullable<ReturnType<typeof readDraft>>} Draft */

/** @param {State} state */
const needsBranch = (state) => Boolean(state.past || document.documentElement.dataset.mirror);

/** Why this user cannot apply the draft, or ''. @param {State} state @param {Draft} draft */
function describeObstacle(state, { cycle, changes }) {
  if (!getProfileWeights(state, cycle)) return describeProfileChange(cycle, null);
  if (!Object.keys(changes).length) return 'The profile already has these weights.';
  if (state.cluster.can_write) return '';
  if (!document.documentElement.dataset.user) return 'Log in to apply weights.';
  return state.past ? '' : 'Applying needs the “Can change cluster” permission.';
}

class WeightPreview extends HTMLElement {
  store = /** @type {Store} */ ({});
  base = '';
  /** The event at which this page last saved weights. */ savedSeq = 0;
  /** @type {{draft: State['draft'], error: string} | null} */ failure = null;
  isSaving = false;

  /** @param {Store} store @param {{base: string}} page */
  start(store, { base }) {
    this.store = store;
    this.base = base;
    this.tabIndex = -1;
    const foot = document.querySelector('.foot'); // where the whole page scrolls, the line stays above it
    if (foot) new ResizeObserver(() => this.style.setProperty('--foot-h', `${foot.clientHeight}px`)).observe(foot);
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
    const change = describeProfileChange(cycle, getProfileWeights(state, cycle));
    if (state.cluster.seq === this.savedSeq) this.show('saved', 'Saved. ', change || 'The next cycles run with these weights.');
    else if (change) this.show('saved', '', change);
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
    const obstacle = describeObstacle(state, draft);
    if (obstacle) return this.show('preview', 'Preview: ', `${describePreview(preview)} ${obstacle}`, discard);
    const title = `Save to the profile ${draft.cycle.profile}, for the next cycles`;
    const apply = h('button', { class: 'button button-primary', type: 'button', title, onclick: () => this.apply() }, needsBranch(state) ? 'Apply in a branch' : 'Apply');
    if (this.failure && this.failure.draft === state.draft) return this.show('preview', 'Apply failed. ', this.failure.error, apply, discard);
    this.show('preview', 'Preview: ', describePreview(preview), apply, discard);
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

  async apply() {
    const { state } = this.store;
    const draft = readDraft(state);
    if (!draft || this.isSaving) return;
    this.isSaving = true;
    const target = needsBranch(state) ? await postCommand(this.base, { command: 'branch', seq: state.cluster.seq }) : { ok: true, address: this.base };
    const answer = target.ok ? await postCommand(target.address, { command: 'weights', profile: draft.cycle.profile, weights: draft.changes }) : target;
    if (answer.ok && needsBranch(state)) return location.assign(target.address);
    this.isSaving = false;
    if (answer.ok) {
      this.savedSeq = answer.seq;
      this.endPreview();
    } else {
      this.failure = { draft: state.draft, error: answer.error };
      this.update(this.store.state);
    }
  }
}

customElements.define('weight-preview', WeightPreview);
