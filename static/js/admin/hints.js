// @ts-check
// Shows what a form's label fields match, and the summaries of its folds. The server works both out while the user types.
// The form dispatches `matched`, with the names of the nodes that the field last used matches.
import { announce, h } from '../dom.js';
import { startComboboxes } from './combobox.js';
import { postForm, readFields, serializeInput } from './requests.js';

/** @typedef {{text: string, note: string, is_warning: boolean, nodes: string[], row: number | null}} Match */

const PAUSE_MS = 200;

/** @param {Element} row */
const isFilled = (row) =>
  [...row.querySelectorAll('input[type=text], select')].some((cell) => 'value' in cell && String(cell.value).trim());

/** @param {Match} match */
const drawMatch = (match) =>
  h(
    'p',
    { class: 'label-match', 'data-warning': match.is_warning },
    h('b', {}, match.text),
    ' ',
    h('span', {}, match.note),
  );

/** @param {HTMLFormElement} form */
export function startHints(form) {
  if (!form.querySelector('[data-suggests]')) return;
  let suggestions = /** @type {import('./combobox.js').Suggestions} */ ({});
  let suggestedScope = '';
  let timer = 0;
  let current = form.querySelector('#id_node_selector');
  /** By the row or table that each is about. @type {Map<Element, Match>} */
  const matches = new Map();
  const refreshOptions = startComboboxes(form, () => suggestions);
  const findCurrent = () => [...matches].find(([place]) => place.contains(current))?.[1];

  function outline() {
    for (const place of matches.keys()) place.toggleAttribute('data-current', place.contains(current));
    form.dispatchEvent(new CustomEvent('matched', { bubbles: true, detail: findCurrent()?.nodes ?? [] }));
  }

  /** @param {Record<string, Match[]>} byField */
  function showMatches(byField) {
    const before = findCurrent();
    for (const line of form.querySelectorAll('.label-match')) line.remove();
    matches.clear();
    for (const [name, lines] of Object.entries(byField)) {
      const table = form.querySelector(`#id_${name}`);
      const rows = [...table?.querySelectorAll('[data-row]') ?? []].filter(isFilled);
      for (const match of lines) {
        const place = match.row === null ? table : rows[match.row];
        if (!place) continue;
        place.insertBefore(drawMatch(match), place.querySelector('[data-rows-add]'));
        matches.set(place, match);
      }
    }
    const after = findCurrent();
    if (after && after.text !== before?.text && current?.contains(document.activeElement)) {
      announce(`${after.text}. ${after.note}`);
    }
    outline();
  }

  async function load() {
    if (!form.isConnected) return;
    const [fields, input] = [readFields(form), serializeInput(form)];
    const scope = `${fields.get('cluster')}/${fields.get('namespace')}`;
    const extra = { _hints: scope === suggestedScope ? 'matches' : 'all', manifest: '' };
    const hints = await postForm(form, extra).then((response) => response.json()).catch(() => null);
    if (input !== serializeInput(form)) return; // a newer request follows
    if (hints?.suggestions) {
      [suggestions, suggestedScope] = [hints.suggestions, scope];
      refreshOptions();
    }
    // Without an answer, nothing is better than the figures of earlier input.
    for (const summary of form.querySelectorAll('[data-summary]')) {
      summary.textContent = hints?.summaries[summary.getAttribute('data-summary') ?? ''] ?? '';
    }
    showMatches(hints?.matches ?? {});
  }

  form.addEventListener('input', () => {
    clearTimeout(timer);
    timer = setTimeout(load, PAUSE_MS);
  });
  form.addEventListener('focusin', ({ target }) => {
    if (!(target instanceof HTMLInputElement) || !target.dataset.suggests?.startsWith('node')) return;
    current = target.closest('[data-row]');
    outline();
  });
  load();
}
