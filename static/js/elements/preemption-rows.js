// The candidates of a preemption, best first: their victims, and what each rule compares.
import { h, icon } from '../dom.js';
import { age, count, plural } from '../format.js';

// Heads of the columns, in the order of the engine's rules, and the rules in full.
const HEADS = ['PDB violations', 'first victim’s priority', 'sum of priorities', 'victims', 'earliest start'];
const NOTES = [
  'Fewest PodDisruptionBudget violations',
  'Lowest priority of the first victim',
  'Smallest sum of (priority + 2³¹)',
  'Fewest victims',
  'Latest start among the most important victims',
];
const SUM = 2;
const START = 4;
const SHIFT = 2 ** 31;

export function candidateHead(tried) {
  const { deciding } = tried;
  return h(
    'tr',
    {},
    h('th', { class: 'stick', scope: 'col' }, 'node'),
    h('th', { scope: 'col' }, 'pods to preempt'),
    HEADS.map((text, at) =>
      h(
        'th',
        { class: 'n', scope: 'col', title: NOTES[at], 'data-state': at === deciding ? 'decides' : null },
        text,
        at === deciding ? h('span', { class: 'chip chip-acc' }, 'decided') : '',
      ),
    ),
  );
}

// Ages are counted from the attempt, and a victim's link leads to that moment, because the pod may be gone.
export function candidateRows(tried, base, { popped_us: nowUs, popped_seq: seq }) {
  const rows = tried.candidates.map((one) => candidate(one, tried, base, nowUs, seq));
  const more = tried.candidate_count - tried.candidates.length;
  if (more > 0) {
    const text = `and ${plural(more, 'candidate')} more, ruled out or equal`;
    rows.push(h('tr', {}, h('td', { class: 'dim', colspan: HEADS.length + 2 }, text)));
  }
  return rows;
}

function candidate(one, tried, base, nowUs, seq) {
  const wins = one.node === tried.nominated;
  const hidden = one.victim_count - one.victims.length;
  return h(
    'tr',
    { 'data-state': wins ? 'win' : null },
    h('td', { class: 'name stick' }, wins ? icon('tick') : '', h('a', { href: `${base}nodes/${one.node}/` }, one.node)),
    h(
      'td',
      {},
      h(
        'ul',
        { class: 'victims' },
        one.victims.map((victim) => leaving(victim, base, nowUs, seq)),
        hidden > 0 ? h('li', { class: 'dim' }, `and ${count(hidden)} more`) : null,
      ),
    ),
    one.measures.map((value, at) => compared(one, tried, at, measure(at, value, one.victim_count, nowUs))),
  );
}

// Rules after the one that ruled a node out did not look at it any more.
function compared(one, tried, at, text) {
  const { rules, deciding } = tried;
  const out = at === one.out_by;
  const unused = one.out_by >= 0 && at > one.out_by;
  return h(
    'td',
    { class: out ? 'n ruled-out' : unused ? 'n dim' : 'n', 'data-label': HEADS[at], 'data-state': at === deciding ? 'decides' : null, title: out ? `Eliminated by: ${rules[at]}` : null },
    out ? icon('cross') : '',
    text,
  );
}

const leaving = (victim, base, nowUs, seq) =>
  h(
    'li',
    {},
    h('a', { class: 'mono', href: `${base}pods/${victim.pod}/?at=${seq}` }, victim.pod),
    h('span', { class: 'dim' }, `priority ${victim.priority}, ${started(victim.started_us, nowUs)}`),
    victim.breaks_budget ? h('span', { class: 'chip chip-no' }, icon('warn'), 'violates PDB') : '',
  );

const started = (startedUs, nowUs) => (startedUs === null ? 'no start time' : `running for ${age(nowUs - startedUs)}`);

// Each victim adds 2³¹ to the sum, so their number counts first.
function measure(at, value, victims, nowUs) {
  if (at === START) return value === null ? 'counts as now' : `${age(nowUs - value)} ago`;
  if (at === SUM) return `${plural(victims, 'victim')} (sum ${count(value - victims * SHIFT)})`;
  return count(value);
}
