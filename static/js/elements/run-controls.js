// @ts-check
// Restart, Back, Step and Run, the "by phase" switch and the speed. A control that cannot be used says why.
import { blocked, runs } from '../commands.js';
import { h, icon, setProps } from '../dom.js';
import { shortcut, withKey } from '../keyboard.js';
import { morph } from '../morph.js';
import { SPEED_TITLE, describeSpeed, offerSpeeds } from '../speeds.js';

const PHASE_TITLE = 'Step and Back move by one phase of a cycle';
const RUN_KEY = document.documentElement.dataset.timeline ? 'Space' : '';

/** @param {HTMLElement} button @param {string} sign @param {string} text @param {string} key @param {string} obstacle */
function labelButton(button, sign, text, key, obstacle) {
  morph(button, icon(sign), h('span', {}, text));
  const title = obstacle || (key ? withKey(text, key) : text);
  setProps(button, { 'aria-keyshortcuts': key ? shortcut(key) : null, title, 'aria-disabled': obstacle ? 'true' : null });
}

class RunControls extends HTMLElement {
  buttons = ['', '', ' button-primary', ''].map((look) => h('button', { class: `button${look}`, type: 'button' }));
  byPhase = h('input', { type: 'checkbox', role: 'switch' });
  speed = h('select', { class: 'select select-quiet run-speed', 'aria-label': 'Speed', title: SPEED_TITLE });
  drawn = '';

  /** @param {import('../store.js').Store} _store @param {{stepper: import('../stepper.js').Stepper}} room */
  start(_store, { stepper }) {
    const [restart, back, step, run] = this.buttons;
    restart.onclick = () => stepper.restart();
    back.onclick = () => stepper.back();
    step.onclick = () => stepper.step();
    run.onclick = () => stepper.toggleRun();
    this.byPhase.onchange = () => stepper.setByPhase(this.byPhase.checked);
    this.speed.onchange = () => stepper.setPace(Number(this.speed.value));
    this.speed.onkeydown = (/** @type {KeyboardEvent} */ event) => {
      if (event.key !== ' ') return;
      event.preventDefault(); // Space runs here too; the arrow keys choose a speed
      stepper.toggleRun();
    };
    this.replaceChildren(
      h('div', { class: 'transport', role: 'group', 'aria-label': 'Simulation controls' }, this.buttons),
      h('label', { class: 'switch', title: PHASE_TITLE }, this.byPhase, 'by phase'),
      this.speed,
    );
  }

  /** @param {any} state */
  update(state) {
    const { cluster, past, byPhase } = state;
    const isRunning = past ? state.isReplaying : runs(state);
    const atStart = state.step?.last === '' && !isRunning ? 'This is the start' : '';
    const speed = describeSpeed(state);
    const key = [isRunning, atStart, past, byPhase, speed, cluster.can_write].join('|');
    if (key === this.drawn) return;
    this.drawn = key;
    const [restart, back, step, run] = this.buttons;
    labelButton(restart, 'undo', 'Restart', '⇧R', atStart);
    labelButton(back, 'back', 'Back', 'B', atStart);
    labelButton(step, 'step', 'Step', 'S', past ? '' : blocked(state, 'next'));
    labelButton(run, isRunning ? 'pause' : 'play', isRunning ? 'Pause' : 'Run', RUN_KEY, past ? '' : blocked(state, 'run'));
    this.byPhase.checked = byPhase;
    offerSpeeds(this.speed, speed, past ? '' : blocked(state, 'speed'));
  }
}

customElements.define('run-controls', RunControls);
