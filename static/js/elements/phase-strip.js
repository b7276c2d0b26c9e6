// @ts-check
// The phases at which Step stops, each filled as the cycle completes it.
import { h, icon } from '../dom.js';
import { morph } from '../morph.js';
import { MAIN_PHASES, PHASE_SENTENCES } from '../phase-sentences.js';

/** @typedef {{name: string, state: string, note?: string}} Phase */

/** @type {Record<string, string>} */
const SIGNS = { done: 'tick', fail: 'cross', skip: 'skip' };

/** Return the main phases and any other that failed. Progress messages name only the timed ones. @param {Phase[]} phases */
function selectPhases(phases) {
  const known = new Map(phases.map((phase) => [phase.name, phase]));
  if (known.has('Bind') || known.has('PostFilter')) {
    return phases.filter(({ name, state }) => MAIN_PHASES.includes(name) || name === 'PostFilter' || state === 'fail');
  }
  const last = MAIN_PHASES.findLastIndex((name) => known.has(name));
  return MAIN_PHASES.map((name, index) => known.get(name) ?? { name, state: index < last ? 'done' : 'idle' });
}

/** @param {Phase} phase @param {boolean} isCurrent */
function drawPhase({ name, state, note }, isCurrent) {
  const title = `${name} ${PHASE_SENTENCES[name]}\n${note ?? ''}`.trim();
  const look = { class: 'phase', 'data-state': state, 'data-name': name, 'aria-current': isCurrent && 'step', title };
  return h('li', look, SIGNS[state] && icon(SIGNS[state]), name, h('span', { class: 'vh' }, ` ${state}`));
}

class PhaseStrip extends HTMLElement {
  /** @type {Phase[] | undefined | null} */
  drawn = null;

  /** @param {any} state */
  update({ cycle, progress }) {
    const newest = progress && (!cycle || progress.cycle > cycle.number) ? progress : cycle;
    if (newest?.phases === this.drawn) return;
    this.drawn = newest?.phases;
    this.hidden = !newest;
    const current = cycle?.outcome === 'open' ? cycle.phase : '';
    const items = selectPhases(newest?.phases ?? []).map((phase) => drawPhase(phase, phase.name === current));
    const about = current && h('p', { class: 'phase-about' }, h('b', {}, current), ` ${PHASE_SENTENCES[current]}`);
    morph(this, h('ol', { class: 'phase-strip', 'aria-label': 'Phases of this cycle' }, items), about);
  }
}

customElements.define('phase-strip', PhaseStrip);
