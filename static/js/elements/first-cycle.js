// Before the first cycle: who is scheduled next, buttons to begin, and what a cycle then does.
import { send } from '../commands.js';
import { h, icon, parted, redraw } from '../dom.js';
import { count, plural } from '../format.js';
import { shortcut } from '../keyboard.js';
import { adding, mayImport } from '../origin.js';
import { PHASE_SENTENCES } from '../phase-sentences.js';
import { ROOT } from '../site.js';

const STEPS = ['Pop', 'Filter', 'Map', 'Reduce', 'Sum', 'Select', 'Bind'];
const COMMANDS = {
  step: ['Step the first cycle', 'S', 'step'],
  'step-phase': ['Step a phase', '⇧S', 'phase'],
  run: ['Run', 'Space', 'play'],
  pause: ['Pause', 'Space', 'pause'],
};

class FirstCycle extends HTMLElement {
  start(store, { base }) {
    Object.assign(this, { store, base, hidden: true });
  }

  update({ shown, cycle, past, lanes, cluster, command }) {
    const over = Boolean(shown ?? cycle) || past;
    const key = over ? 'over' : [cluster.wanted, cluster.can_write, cluster.node_count, command.pending, command.next].join('|');
    if (key === this.drawn && (over || lanes === this.lanes)) return;
    [this.drawn, this.lanes] = [key, lanes];
    // The button goes with the first cycle; from the page Space runs.
    if (over && this.contains(document.activeElement)) document.getElementById('page').focus({ preventScroll: true });
    this.hidden = over;
    if (over) this.replaceChildren();
    else redraw(this, ...this.content(lanes, cluster, command));
    this.closest('.frame-board')?.toggleAttribute('data-first-step', Boolean(this.querySelector('.button-primary')));
  }

  content(lanes, cluster, command) {
    const lane = (name) => lanes.find((one) => one.name === name) ?? { count: 0, cards: [] };
    const waits = lanes.some((one) => one.count && one.name !== 'gated');
    const makers = JSON.parse(document.getElementById('makers')?.textContent ?? '[]');
    const told = waits ? next(this.base, lane('active'), cluster) : makers.length ? making(makers) : noPod(this.base, lane('gated').count);
    const begin = !waits && !makers.length ? [] : cluster.wanted === 'running' ? ['pause'] : waits ? ['step', 'run', 'step-phase'] : ['run'];
    return [
      h('div', { class: 'first-head' }, h('p', { class: 'first-say' }, told[0]), h('p', { class: 'soft' }, told[1])),
      begin.length ? this.buttons(begin, cluster, command) : '',
      h(
        'section',
        { class: 'first-steps', 'aria-labelledby': 'h-first' },
        h('h3', { id: 'h-first' }, 'Phases of a scheduling cycle'),
        h('ol', {}, STEPS.map((name) => h('li', {}, h('b', {}, name), ' ', h('span', {}, PHASE_SENTENCES[name])))),
      ),
      h(
        'p',
        { class: 'first-more soft' },
        h('button', { class: 'button button-quiet', type: 'button', 'data-tour-open': true }, icon('info'), 'Take the tour'),
        h('a', { class: 'button button-quiet', href: `${ROOT}learn/` }, icon('learn'), 'Browse lessons'),
      ),
    ];
  }

  buttons(commands, { can_write: may }, { pending, next: then }) {
    const login = `${ROOT}login/?next=${encodeURIComponent(location.pathname)}`;
    if (!may && document.documentElement.dataset.user) return h('p', { class: 'soft' }, 'You have read-only access.');
    if (!may) return h('p', {}, h('a', { class: 'button button-primary', href: login }, 'Log in to step, run or branch'));
    return h(
      'p',
      { class: 'row row-wrap' },
      commands.map((command, at) => {
        const [text, key, sign] = COMMANDS[command];
        return h(
          'button',
          {
            class: `button ${['button-primary', '', 'hide-s'][at]}`.trim(),
            type: 'button',
            'aria-keyshortcuts': shortcut(key),
            'data-state': pending === command || then === command ? 'busy' : null,
            onclick: () => send(this.store, this.base, { command }),
          },
          icon(sign),
          h('span', {}, text),
          h('kbd', { class: 'key-hint', 'aria-hidden': 'true' }, key),
        );
      }),
    );
  }
}

const podLink = (base, key) => h('a', { class: 'mono strong', href: `${base}pods/${key}/` }, parted(key));

// Each gives a sentence and what to add to it. Who is popped first, and why it is the first:
function next(base, { count: size, cards: [first, second] }, { node_count: nodes }) {
  if (!first) return ['No scheduling cycles yet', 'All queued pods are unschedulable or in backoff.'];
  const highest = second && first.priority > second.priority;
  const why = !second ? '' : highest ? `Highest priority (${count(first.priority)}) of ${plural(size, 'pod')} in ActiveQ. ` : `First of ${plural(size, 'pod')} in ActiveQ, sorted by priority and queue time. `;
  const where = nodes
    ? `The cluster has ${nodes === 1 ? '1 node' : `${count(nodes)} nodes`}.`
    : ['The cluster has no nodes: ', h('a', { href: adding('node'), 'data-opens-drawer': true }, 'add one'), ' first.'];
  return [['Next in queue: ', podLink(base, first.key)], [why, where].flat()];
}

// A cluster whose workloads have made no pod yet needs nothing but to run.
function making([one, ...others]) {
  const name = one.href ? h('a', { class: 'mono strong', href: one.href }, one.name) : h('code', {}, one.name);
  const more = others.length ? `So will ${plural(others.length, 'more workload')}. ` : '';
  return [[name, ` will create ${plural(one.pods, 'pod')}.`], `${more}Run the simulation to start the controllers.`];
}

function noPod(base, gated) {
  const file = mayImport() ? [h('a', { href: `${ROOT}import/` }, gated ? 'Import more' : 'Import some'), ', or '] : [];
  const ways = [...file, h('a', { href: adding('pod'), 'data-opens-drawer': true }, file.length ? 'add one' : 'Add one'), '.'];
  if (!gated) return ['No pods to schedule', ways];
  const pods = h('a', { href: `${base}queue/#lane-gated` }, plural(gated, 'pod'));
  return [[pods, ` ${gated === 1 ? 'is' : 'are'} blocked by scheduling gates.`], ['No other pods are queued. ', ...ways]];
}

customElements.define('first-cycle', FirstCycle);
