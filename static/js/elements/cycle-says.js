// The cycle in one sentence, and who computed it.
import { announce, h, icon, parted, sentence } from '../dom.js';
import { morph } from '../morph.js';
import { plural } from '../format.js';
import { lostTasks } from '../lost-tasks.js';

const SHOWN = 6; // workers told one by one

class CycleSays extends HTMLElement {
  start(store, { base }) {
    this.base = base;
  }

  update(state) {
    const cycle = state.shown ?? state.cycle;
    const key = cycle ?? (state.past ? 'past' : 'none');
    if (key === this.drawn) return;
    this.drawn = key;
    if (!cycle) {
      this.told = '';
      this.replaceChildren(...(state.past ? [notYet()] : [])); // of the present: first-cycle
      return;
    }
    this.tell(state, cycle.sentence.replaceAll('`', ''));
    const say = h('p', { class: 'cyc-say' }, sentence(cycle.sentence));
    this.linkPod(say, cycle.pod);
    const lost = lostTasks(cycle);
    const note = lost ? h('p', { class: 'cyc-lost' }, icon('warn'), h('span', {}, lost)) : '';
    morph(this, h('div', { class: 'cyc-top' }, say, ' ', tasks(cycle, `${this.base}cycles/${cycle.number}/#h-timings`, Boolean(this.querySelector('details')?.open)), note));
  }

  // What a step came to is told once. A run would never stop talking, and what stands there at first was not asked for.
  tell({ cluster }, text) {
    const isNews = this.told !== undefined && this.told !== text && cluster.wanted !== 'running';
    this.told = text;
    if (isNews) announce(text);
  }

  linkPod(say, pod) {
    const code = [...say.querySelectorAll('code')].find((one) => one.textContent === pod);
    if (code) code.replaceWith(h('a', { class: code.classList.contains('long') ? 'mono strong long' : 'mono strong', href: `${this.base}pods/${pod}/` }, parted(pod)));
  }
}

const notYet = () => h('div', { class: 'empty' }, h('h3', {}, 'No cycles before this event'), h('p', {}, 'Move forward on the timeline to see the first cycle.'));

// Who mapped and reduced. Words are parted by spaces, so that the text reads the same when it is copied.
function tasks(cycle, timings, open) {
  const maps = cycle.tasks.filter((task) => task.kind === 'map');
  const reduces = cycle.tasks.filter((task) => task.kind === 'reduce');
  if (!maps.length && !reduces.length) return '';
  const workers = new Set(maps.map((task) => task.worker));
  const where = workers.has('core') && workers.size === 1 ? 'in process' : `on ${plural(workers.size, 'Celery worker')}`;
  const sent = plural(maps.length, 'task');
  const mapping = cycle.algorithms.some((algorithm) => algorithm.state === 'mapping');
  const reducing = cycle.algorithms.filter((algorithm) => algorithm.state === 'reducing');
  const reduce = reducing.length
    ? reducing.map((one) => `${one.worker} ${one.name}`).join(', ')
    : plural(reduces.length, 'task');
  return h(
    'details',
    { class: 'cyc-tasks fold label', 'data-timings': true, open },
    h(
      'summary',
      { title: 'Timings' },
      icon('right', 's turn'),
      `Map: ${plural(cycle.feasible, 'node')}${mapping ? `, ${sent} finished` : ` in ${sent}`} ${where}. Reduce: ${reduce}.`,
    ),
    h(
      'p',
      {},
      [...workers].sort().slice(0, SHOWN).flatMap((worker) => [' ', share(worker, maps)]),
      ' ',
      h('a', { href: timings }, 'Chart of timings'),
    ),
  );
}

function share(worker, maps) {
  const own = maps.filter((task) => task.worker === worker);
  const ms = own.reduce((sum, task) => sum + task.ms, 0).toFixed(2);
  const title = `The map tasks of ${worker} and their total time (measured in Podium, not kube-scheduler)`;
  return h('span', { class: 'mono', title }, `${worker}: ${plural(own.length, 'task')}, ${ms} ms`);
}

customElements.define('cycle-says', CycleSays);
