// The cycle in one sentence, what its pod asks for, and who computed it.
import { announce, h, icon, parted, sentence } from '../dom.js';
import { morph } from '../morph.js';
import { plural } from '../format.js';
import { lostTasks } from '../lost-tasks.js';
import { isOutdated } from './verdict-age.js';

const [MAX_NEEDS, MAX_VICTIMS] = [7, 3];

class CycleSays extends HTMLElement {
  start(store, { base }) {
    this.base = base;
  }

  update(state) {
    const { cycle } = state;
    const isOld = cycle?.outcome === 'unschedulable' && isOutdated(cycle, state.marks, state.cluster.seq);
    if (cycle === this.drawn && isOld === this.isOld) return;
    [this.drawn, this.isOld] = [cycle, isOld];
    if (!cycle) {
      this.told = '';
      this.replaceChildren();
      return;
    }
    this.tell(state, cycle.sentence.replaceAll('`', ''));
    const say = h('p', { class: 'cyc-say' }, isOld && h('span', { class: 'chip chip-warn' }, 'Before the cluster changed'), isOld && ' ', sentence(cycle.sentence));
    this.linkPod(say, cycle.pod);
    const lost = lostTasks(cycle);
    const note = lost ? h('p', { class: 'cyc-lost' }, icon('warn'), h('span', {}, lost)) : '';
    morph(this, h('div', { class: 'cyc-top' }, say, ' ', createPodCard(cycle, this.base), ' ', tasks(cycle, `${this.base}cycles/${cycle.number}/#h-timings`), note));
  }

  // What a step came to is told once. A run would never stop talking, and what stands there at first was not asked for.
  tell({ cluster, isReplaying }, text) {
    const isNews = this.told !== undefined && this.told !== text && cluster.wanted !== 'running' && !isReplaying;
    this.told = text;
    if (isNews) announce(text);
  }

  linkPod(say, pod) {
    const code = [...say.querySelectorAll('code')].find((one) => one.textContent === pod);
    if (code) code.replaceWith(h('a', { class: code.classList.contains('long') ? 'mono strong long' : 'mono strong', href: `${this.base}pods/${pod}/` }, parted(pod)));
  }
}

// The pod as this cycle saw it, and whom it preempted in earlier attempts.
function createPodCard({ number, pod, popped_seq: seq, needs, evictions = [] }, base) {
  const createItem = (label, ...value) => h('li', {}, h('span', { class: 'dim' }, label), ' ', ...value, ' ');
  const items = needs.slice(0, MAX_NEEDS).map(({ label, text }, index) =>
    createItem(label === needs[index - 1]?.label ? '·' : label, h('span', { title: `${label} ${text}` }, text)));
  if (needs.length > MAX_NEEDS) items.push(createItem('and', h('a', { href: `${base}pods/${pod}/?tab=request&at=${seq}` }, `${needs.length - MAX_NEEDS} more`)));
  for (const { cycle, node, victims } of evictions.filter((eviction) => eviction.cycle !== number)) {
    const names = victims.length > MAX_VICTIMS ? plural(victims.length, 'pod') : victims.join(', ');
    items.push(createItem('preempted', h('a', { href: `${base}cycles/${cycle}/#preemption` }, `${names} on ${node}`)));
  }
  return h('ul', { class: 'cyc-pod', 'aria-label': 'What the pod asks for' }, items);
}

// Who mapped and reduced.
function tasks(cycle, timings) {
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
  const text = `Map: ${plural(cycle.feasible, 'node')}${mapping ? `, ${sent} finished` : ` in ${sent}`} ${where}. Reduce: ${reduce}. `;
  return h('p', { class: 'cyc-tasks label' }, text, h('a', { href: timings }, 'Timings'));
}

customElements.define('cycle-says', CycleSays);
