// One tried change: what it is, where it leads and its risk. Selecting it shows its commands and the objects before and after.
import { csrf } from '../commands.js';
import { h, icon } from '../dom.js';
import { describeVerdict, podLinks } from '../fixes.js';
import { rich } from '../rich.js';

const ACTIONS = { change: '', add: 'new', delete: 'deleted', restart: 'recreated' };

export function fixRow(fix, { open, url, mayTry }) {
  const button = fix.outcome === 'fits' ? (mayTry ? createTryForm(url) : h('a', { class: 'button', href: url, rel: 'nofollow' }, 'Compare')) : null;
  const links = podLinks(fix, document.documentElement.dataset.base);
  const more = h('div', { class: 'fix-more', hidden: !open }, details(fix));
  const title = h('button', { class: 'fix-title', type: 'button', 'aria-expanded': String(open) }, rich(fix.title));
  title.onclick = () => {
    more.hidden = !more.hidden;
    title.ariaExpanded = String(!more.hidden);
  };
  return h(
    'li',
    { class: 'fix', 'data-outcome': fix.outcome, 'data-fix': fix.id },
    title,
    h('p', {}, rich(fix.told, links), fix.note ? h('span', { class: 'fix-note' }, rich(fix.note)) : null),
    h('p', { class: 'fix-risk', 'data-risk': fix.outcome === 'fits' && fix.risk }, h('span', {}, describeVerdict(fix)), ' ', fix.outcome === 'fits' && rich(fix.risks?.[0] ?? '')),
    more,
    button && h('div', { class: 'fix-do' }, button),
  );
}

// past-edits.js fills in `rewind`.
function createTryForm(url) {
  const fields = Object.entries({ csrfmiddlewaretoken: csrf(), rewind: '' }).map(([name, value]) => h('input', { type: 'hidden', name, value }));
  return h('form', { method: 'post', action: url }, ...fields, h('button', { class: 'button' }, 'Try'));
}

function details(fix) {
  const parts = fix.changes.map(changed);
  if (fix.commands?.length) parts.unshift(commands(fix));
  else if (fix.manual && fix.outcome !== 'no help') parts.unshift(h('p', { class: 'fix-message' }, 'No commands. ', rich(fix.manual)));
  if (fix.message) parts.push(h('p', { class: 'fix-message' }, 'Scheduler message: ', h('span', { class: 'mono' }, rich(fix.message))));
  if (fix.risk && fix.outcome !== 'no help') parts.unshift(h('p', {}, h('b', {}, `Risk: ${fix.risk}. `), rich(fix.risks.join(' '))));
  return parts.length ? parts : 'It changes no object.';
}

// Joined with &&, so that an interactive shell also stops at the first error.
function commands(fix) {
  const id = `fix-commands-${fix.id}`;
  return h(
    'div',
    {},
    h('button', { class: 'button', type: 'button', 'data-copy': `#${id}` }, icon('copy'), h('span', {}, 'Copy commands')),
    h('pre', { class: 'fix-diff', id, role: 'group', 'aria-label': 'Commands' }, h('span', {}, fix.commands.join(' &&\n'))),
  );
}

function changed({ action, kind, namespace, name, diff }) {
  const title = h('p', { class: 'fix-object' }, `${kind} `, h('span', { class: 'mono' }, namespace ? `${namespace}/${name}` : name), ACTIONS[action] && h('span', { class: 'dim' }, ` ${ACTIONS[action]}`));
  if (!diff.length) return h('div', {}, title);
  const lines = diff.map((line) => h('span', { class: `hang ${LOOKS[line[0]] ?? ''}`, 'data-deep': depth(line) }, line === '@' ? ' ⋯\n' : `${line}\n`));
  return h('div', {}, title, h('pre', { class: 'fix-diff', role: 'group', 'aria-label': `${kind} ${name}, before and after` }, lines));
}

// Steps of two spaces behind the sign: what wraps stays right of its key.
const depth = (line) => Math.min(8, Math.trunc(/^.?( *)/.exec(line)[1].length / 2));

const LOOKS = { '+': 'fix-new', '-': 'fix-old', '@': 'dim' };
