// Forms of the admin site: rows that come and go, amounts read aloud, rows and YAML kept in step by the server.
import { isSize, NEGATIVE, NOT_ONE, parsedAmount } from './amount.js';
import { keepDraft } from './draft.js';
import { startHints } from './hints.js';
import { startLines } from './lines.js';
import { startOver } from './over.js';
import { startSubsets } from './subsets.js';
import { openTab, redraft, startTabs } from './tabs.js';

const content = document.getElementById('content-main');

const amountOf = (input) => {
  const named = input.dataset.amount;
  const sibling = input.closest('[data-row]').querySelector(`[name$="-${named}"]`);
  return sibling ? sibling.value.trim() : named;
};

const tellAmount = (row) => {
  for (const input of row.querySelectorAll('[data-amount]')) {
    const text = input.value.trim();
    const told = text ? parsedAmount(amountOf(input), text) : '';
    const output = input.parentElement.querySelector('[data-parsed]');
    const isMistaken = told === NOT_ONE || told === NEGATIVE || (text.endsWith('m') && isSize(amountOf(input)));
    output.textContent = isMistaken ? `= ${told}` : '';
    output.toggleAttribute('data-fault', told === NOT_ONE);
  }
};

const addRow = (rows) => {
  const made = rows.querySelector('template').content.cloneNode(true);
  rows.querySelector('[data-rows-body]').append(made);
  show(rows);
  number(rows);
  rows.dispatchEvent(new Event('input', { bubbles: true }));
  rows.querySelector('[data-rows-body]').lastElementChild.querySelector('input, select, textarea').focus();
};

const dropRow = (row) => {
  const rows = row.closest('[data-rows]');
  const next = row.nextElementSibling ?? row.previousElementSibling;
  row.remove();
  number(rows);
  rows.dispatchEvent(new Event('input', { bubbles: true }));
  (next?.querySelector('[data-row-drop]') ?? rows.querySelector('[data-rows-add]')).focus();
};

const number = (rows) => {
  rows.querySelectorAll('[data-row]').forEach((row, place) => {
    for (const field of row.querySelectorAll('[aria-label*=", row "]')) {
      field.setAttribute('aria-label', field.getAttribute('aria-label').replace(/, row \d+/, `, row ${place + 1}`));
    }
  });
};

const show = (root) => {
  for (const button of root.querySelectorAll('[data-rows-add], [data-row-drop]')) button.hidden = false;
};

export const start = () => {
  show(document);
  for (const rows of document.querySelectorAll('[data-rows]')) {
    const last = rows.querySelector('[data-rows-body]').lastElementChild;
    if (last?.previousElementSibling || rows.matches('[id$=_affinity]')) last.remove(); // the empty row is for browsers without this script
  }
  startTabs();
  startOver();
  const form = document.querySelector('#content-main form');
  if (form) startLines(form);
  if (form) startHints(form);
  if (form) startSubsets(form);
};

content.addEventListener('click', (event) => {
  const add = event.target.closest('[data-rows-add]');
  const drop = event.target.closest('[data-row-drop]');
  const tab = event.target.closest('[data-tab-of]');
  if (add) addRow(add.closest('[data-rows]'));
  if (drop) dropRow(drop.closest('[data-row]'));
  if (tab) openTab(tab.dataset.tabOf, start);
});

content.addEventListener('input', (event) => {
  const row = event.target.closest('[data-row]');
  if (row) tellAmount(row);
  for (const offer of content.querySelectorAll('[data-offer]')) offer.remove();
});

// The name, zones and size that an add form opens with depend on its cluster.
let isEdited = Boolean(content.querySelector('.errorlist, [data-offer]'));
content.addEventListener('input', ({ target }) => {
  isEdited ||= target.name !== 'cluster';
  if (isEdited || !target.value || content.closest('#edit-drawer')) return;
  const url = new URL(location.href);
  url.searchParams.set('cluster', target.selectedOptions[0].text);
  redraft(url, start);
});

content.addEventListener('keydown', (event) => {
  if (event.key !== 'Enter' || !event.target.matches('[data-rows] input')) return;
  event.preventDefault(); // in a row, Enter goes on to the next one
  const row = event.target.closest('[data-row]');
  const below = row.nextElementSibling?.querySelector('input, select, textarea');
  if (below) below.focus();
  else addRow(row.closest('[data-rows]'));
});

// Of a row in which something is wrong the cell that its complaint quotes, or names.
const meant = (form) => {
  const cells = [...(form?.querySelectorAll('[data-row][data-fault] [aria-invalid=true]') ?? [])].filter((one) => one.offsetWidth);
  return cells.find((one) => one.closest('[data-culprit]')) ?? cells[0];
};

start();
if (!content.closest('#edit-drawer')) {
  keepDraft(() => {
    isEdited = true;
    start();
  });
}
// Where something is wrong one begins there, and else at the name or the first empty field.
export function focusForm(form, isNew) {
  const wrong = meant(form) ?? form?.querySelector('.errors :is(input, select, textarea):not([type=hidden]), [aria-invalid=true]');
  const empty = isNew && [...form.querySelectorAll('[data-panel] :is(input[type=text], select, textarea.lines)')].find((one) => (!one.value || one.name === 'name') && one.offsetWidth);
  const target = wrong?.offsetWidth ? wrong : form?.querySelector('[data-offer] ul') ?? (empty || null);
  target?.focus();
  if (target === empty) target?.select?.();
}
addEventListener('load', () => focusForm(content.querySelector('form'), document.querySelector('h1.is-deed')));
