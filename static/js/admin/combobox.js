// @ts-check
// Turns the fields with `data-suggests` into comboboxes. Any other text can still be typed.
import { h, setProps } from '../dom.js';
import '../pop-up.js';
import { listCompletions } from './completion.js';

/** @typedef {Record<string, import('./completion.js').Suggestion[]>} Suggestions */

/**
 * @param {HTMLFormElement} form
 * @param {() => Suggestions} getSuggestions
 * @returns {() => void} a function to call when the suggestions have changed
 */
export function startComboboxes(form, getSuggestions) {
  const list = h('pop-up', {
    popover: 'manual',
    class: 'label-options',
    id: 'label-options',
    role: 'listbox',
    'aria-label': 'In this cluster',
    tabindex: '-1',
  });
  let field = /** @type {HTMLInputElement | null} */ (null);
  let options = /** @type {ReturnType<typeof listCompletions>} */ ([]);
  let rest = '';
  let active = -1;

  function close() {
    if (field) setProps(field, { 'aria-expanded': 'false', 'aria-controls': null, 'aria-activedescendant': null });
    list.remove();
    [field, options, active] = [null, [], -1];
  }

  /** @param {EventTarget | null} target */
  function open(target, isTyped = false) {
    close();
    if (!(target instanceof HTMLInputElement) || !target.dataset.suggests) return;
    field = target;
    const [source, mode] = target.dataset.suggests.split(' ');
    const row = target.closest('[data-row]');
    rest = ['key', 'value'].includes(mode)
      ? ''
      : target.value.slice(target.selectionEnd ?? 0).replace(/^[^\s,=!()]*/, '');
    const text = target.value.slice(0, target.value.length - rest.length);
    options = listCompletions(getSuggestions()[source] ?? [], mode, text, row?.querySelector('input')?.value.trim());
    // Once a value is typed in full, the list gives way to the count of matches under it.
    const rivals = options.filter((option) => !isTyped || option.text.startsWith(text));
    if (rivals.length === 1 && rivals[0].text === text) options = [];
    setProps(target, { role: 'combobox', 'aria-autocomplete': 'list', 'aria-expanded': String(options.length > 0) });
    if (!options.length) return;
    list.replaceChildren(
      ...options.map(({ label, note }, index) =>
        h(
          'div',
          {
            role: 'option',
            id: `label-option-${index}`,
            onclick: () => choose(index),
          },
          h('code', {}, label),
          ' ',
          h('span', {}, note),
        )
      ),
    );
    (row ?? target.parentElement)?.append(list);
    target.setAttribute('aria-controls', list.id);
  }

  /** @param {number} index */
  function choose(index) {
    if (!field) return;
    const text = /^\s*(!?=|(not)?in\b)/.test(rest) ? options[index].text.replace(/=$/, '') : options[index].text;
    field.value = text + rest;
    field.setSelectionRange(text.length, text.length);
    field.dispatchEvent(new Event('input', { bubbles: true }));
    if (!text.endsWith('=')) close();
  }

  /** @param {number} step */
  function move(step) {
    active = active < 0 && step < 0 ? options.length - 1 : (active + step + options.length) % options.length;
    [...list.children].forEach((option, index) => option.setAttribute('aria-selected', String(index === active)));
    field?.setAttribute('aria-activedescendant', list.children[active].id);
    list.children[active].scrollIntoView({ block: 'nearest' });
  }

  list.addEventListener('mousedown', (/** @type {Event} */ event) => event.preventDefault()); // the field keeps the focus
  for (const type of ['focusin', 'input']) form.addEventListener(type, ({ target }) => open(target, type === 'input'));
  form.addEventListener('focusout', close);
  form.addEventListener('keydown', (event) => {
    if (event.key === 'ArrowDown' && !options.length) open(event.target);
    if (!options.length) return;
    if (event.key === 'ArrowDown' || event.key === 'ArrowUp') move(event.key === 'ArrowDown' ? 1 : -1);
    else if (event.key === 'Enter' && active >= 0) choose(active);
    else if (event.key === 'Escape') close();
    else return;
    event.preventDefault();
    event.stopPropagation();
  });
  return () => open(field, true);
}
