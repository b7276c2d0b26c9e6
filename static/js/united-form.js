// @ts-check
// The unsaved edits of a UnitedDeployment: its fields, the replica slider, and Try and Discard.
import { h, setProp } from './dom.js';
import { keepFocus } from './refocus.js';

const TYPING_MS = 250;
const VIEW_PARAMETERS = ['subset', 'tab', 'phase', 'sums', 'find', 'page'];
const form = /** @type {HTMLFormElement} */ (document.querySelector('[data-plan]'));
const slider = /** @type {HTMLInputElement} */ (form.querySelector('[data-slider]'));
const replicas = /** @type {HTMLInputElement} */ (form.elements.namedItem('replicas'));
const listFields =
  () => /** @type {HTMLInputElement[]} */ ([...form.elements].filter((field) => field.hasAttribute('data-stored')));
let fields = listFields(); // as of the last render, so that a swapped field can hand over what was typed
let typingTimer = 0;

const listEdited = () => fields.filter((field) => field.value.trim() !== field.dataset.stored);

export const getSliderLimit = () => slider.max;

/** Return the page's address, with the fields that differ from the stored object. */
export function buildAddress() {
  const url = new URL(location.pathname, location.href);
  for (const field of listEdited()) url.searchParams.set(field.name, field.value.trim());
  for (const [name, value] of new URLSearchParams(location.search)) {
    if (VIEW_PARAMETERS.includes(name)) url.searchParams.set(name, value);
  }
  const { at } = document.documentElement.dataset;
  if (at) url.searchParams.set('at', at);
  return url;
}

/**
 * Take the stored values and the slider's range from a newly rendered page. Edited fields keep their values.
 * @param {Document} page
 */
export function refreshForm(page) {
  const edited = listEdited();
  const previous = new Map(fields.map((field) => [field.name, field]));
  fields = listFields();
  for (const field of fields) {
    const before = previous.get(field.name) ?? field;
    const stored = page.getElementById(field.id)?.dataset.stored ?? field.dataset.stored ?? '';
    const value = edited.includes(before) ? before.value : stored;
    field.dataset.stored = stored;
    if (field.value.trim() !== value.trim()) field.value = value;
    if (field !== before && field === document.activeElement) {
      field.setSelectionRange(before.selectionStart, before.selectionEnd);
    }
  }
  slider.max = page.querySelector('[data-slider]')?.getAttribute('max') ?? slider.max;
  showState();
}

/** They stay, so that a field does not vanish when it is emptied. */
const showPartitions = () => form.closest('[data-flow]')?.setAttribute('data-partitions', '');

function showState() {
  const isEdited = listEdited().length > 0;
  if (/^\d+$/.test(replicas.value.trim())) slider.value = replicas.value.trim();
  setProp(slider, 'aria-valuetext', form.querySelector(`[data-replicas="${slider.value}"] title`)?.textContent);
  for (const field of fields) {
    field.ariaInvalid = document.getElementById(`e-${field.name}`)?.textContent ? 'true' : null;
  }
  if (
    listEdited().some(({ name }) => name === 'image') ||
    fields.some(({ name, value }) => name.startsWith('partition.') && value)
  ) showPartitions();
  form.querySelector('.ud-go')?.toggleAttribute('data-unchanged', !isEdited);
  const apply = form.querySelector('[data-apply]');
  if (!(apply instanceof HTMLButtonElement)) return;
  const error = document.querySelector('.ud-page .field-error:not(:empty)')?.textContent?.trim();
  apply.disabled = !isEdited || Boolean(error);
  apply.title = error ? `Cannot try: ${error}` : '';
}

/** @param {() => void} preview */
export function startForm(preview) {
  /** @param {string} value */
  function setReplicas(value) {
    replicas.value = value;
    showState();
    preview();
  }

  form.addEventListener('submit', (event) => {
    event.preventDefault();
    preview();
  });
  // The fields are applied as they stand, even if their preview has not arrived.
  document.getElementById('ud-apply')?.addEventListener('submit', () => {
    const inputs = listEdited().map(({ name, value }) => h('input', { type: 'hidden', name, value: value.trim() }));
    document.getElementById('u-apply')?.replaceChildren(...inputs);
  });
  document.addEventListener('input', ({ target }) => {
    if (target === slider) return setReplicas(slider.value);
    if (!fields.some((field) => field === target)) return;
    showState();
    clearTimeout(typingTimer);
    typingTimer = setTimeout(preview, TYPING_MS);
  });
  // On the window, so that it runs after the frame's own listener, which also chooses the next focus.
  addEventListener('click', (event) => {
    const target = /** @type {Element} */ (event.target);
    const column = target.closest('[data-replicas]')?.getAttribute('data-replicas');
    if (column) setReplicas(column);
    if (target.closest('[data-show-partitions]')) {
      showPartitions();
      fields.find(({ name, type }) => name.startsWith('partition.') && type !== 'hidden')?.focus();
    }
    if (target.closest('[data-discard]')) keepFocus(['#replicas'], /** @type {any} */ (event));
  });
  form.querySelector('[data-show-plan]')?.setAttribute('hidden', '');
  showState();
}
