// One tried change: its verdict, what it is, what it costs, and the objects before and after.
import { csrf } from '../commands.js';
import { h, icon } from '../dom.js';
import { podLinks } from '../fixes.js';
import { rich } from '../rich.js';

const VERDICTS = {
  fits: ['chip-ok', 'tick', 'fits'],
  'no help': ['chip-no', 'cross', 'does not fit'],
  unfinished: ['chip-warn', 'wait', 'inconclusive'],
};
const WORKAROUND = ['chip-warn', 'tick', 'workaround'];
const ACTIONS = { change: '', add: 'new', delete: 'deleted', restart: 'recreated' };

export function fixRow(fix, { open, url, mayTry }) {
  const [look, sign, word] = fix.outcome === 'fits' && fix.drawbacks?.length ? WORKAROUND : VERDICTS[fix.outcome];
  const button = fix.outcome === 'fits' ? (mayTry ? createTryForm(url) : h('a', { class: 'button', href: url, rel: 'nofollow' }, 'Compare')) : null;
  const links = podLinks(fix, document.documentElement.dataset.base);
  return h(
    'li',
    { class: 'fix', 'data-outcome': fix.outcome, 'data-fix': fix.id },
    h('span', { class: `chip ${look}` }, icon(sign), h('span', {}, word)),
    h('p', { class: 'fix-title' }, rich(fix.title, links)),
    h('p', { class: 'cost' }, rich(fix.told, links), fix.note ? h('span', { class: 'fix-note' }, rich(fix.note)) : null),
    fix.risk && fix.outcome !== 'no help' ? h('p', { class: 'cost fix-risk', 'data-risk': fix.risk }, h('strong', {}, `Risk: ${fix.risk}. `), rich(fix.risks.join(' '))) : null,
    details(fix, open),
    button && h('div', { class: 'fix-do' }, button),
  );
}

// past-edits.js fills in `rewind`.
function createTryForm(url) {
  const fields = Object.entries({ csrfmiddlewaretoken: csrf(), rewind: '' }).map(([name, value]) => h('input', { type: 'hidden', name, value }));
  return h('form', { method: 'post', action: url }, ...fields, h('button', { class: 'button' }, 'Try'));
}

function details(fix, open) {
  const parts = fix.changes.map(changed);
  if (fix.commands?.length) parts.unshift(commands(fix));
  else if (fix.manual && fix.outcome !== 'no help') parts.unshift(h('p', { class: 'fix-message' }, 'No commands. ', rich(fix.manual)));
  if (fix.message) parts.push(h('p', { class: 'fix-message' }, 'Scheduler message: ', h('span', { class: 'mono' }, rich(fix.message))));
  if (!parts.length) return null;
  return h('details', { class: 'fix-more', open }, h('summary', {}, icon('right', 'icon-s fold-sign'), fix.commands?.length ? 'Commands and diff' : fix.outcome === 'fits' ? 'Diff' : 'Details'), ...parts);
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
