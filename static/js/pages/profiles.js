// The profiles: what was changed and not saved is told, and asked about before it is lost; what others save comes by itself.
import { announce, h } from '../dom.js';
import { fetchPage, followPage, showPage } from '../page-refresh.js';

const forms = ['profiles', 'settings', 'autoscalers', 'document'].map((id) => document.getElementById(id));
const [form] = forms;
const yamlForm = forms.at(-1);
const presets = JSON.parse(document.getElementById('presets').textContent);
let settled = []; // forms that are being sent or discarded

const isSwitch = (field) => field.type === 'checkbox';
const textOf = (field) => (isSwitch(field) && !field.checked ? '' : field.value.trim());
const isChanged = (part) => [...part.querySelectorAll('[data-saved]')].some((one) => textOf(one) !== one.dataset.saved.trim());

// "As YAML" returns the page with the fields' changes also in the YAML. They then differ only by what is typed since.
const isConverted = () => yamlForm.querySelector('[data-converted]') !== null;
const isTouched = (one) => {
  if (one.options) return [...one.options].some((option) => option.defaultSelected && !option.selected);
  return isSwitch(one) ? one.checked !== one.defaultChecked : one.value !== one.defaultValue;
};
const isYamlEdited = () => (isConverted() ? isTouched(yamlForm.elements.document) : isChanged(yamlForm));
const isInYaml = () => isConverted() && ![...form.querySelectorAll('[data-saved]')].some(isTouched);
const findEdited = (some) => (isInYaml() && isYamlEdited() ? yamlForm : some.find(isChanged));

// [field, text] for each field that the preset of this button fills.
function filledBy(button) {
  const { profile } = button.closest('[data-profile]').dataset;
  const pairs = Object.entries(presets[button.dataset.preset]).map(([name, text]) => [form.elements.namedItem(`${profile}-${name}`), text]);
  return pairs.filter(([field]) => field && field.type !== 'hidden');
}

const holds = ([field, text]) => textOf(field) === text;

function mark() {
  const told = document.getElementById('p-unsaved');
  if (!told) return;
  told.hidden = !forms.some(isChanged);
  document.getElementById('p-save').setAttribute('form', (findEdited(forms) ?? form).id);
  for (const row of form.querySelectorAll('[data-row]')) row.toggleAttribute('data-changed', isChanged(row));
  for (const button of form.querySelectorAll('[data-preset]')) button.setAttribute('aria-pressed', filledBy(button).every(holds));
}

// What was said of a value does not hold for the one that runs, nor for a preset's.
function clearFault(field) {
  field.removeAttribute('aria-invalid');
  field.closest('[data-row]')?.querySelector('.field-error')?.remove();
}

function apply(button) {
  for (const [field, text] of filledBy(button)) {
    if (textOf(field) !== text) field.closest('details')?.setAttribute('open', '');
    if (isSwitch(field)) field.checked = Boolean(text);
    else field.value = text;
    clearFault(field);
  }
  mark();
  announce(`Preset ${button.dataset.preset} loaded`);
}

form.addEventListener('click', ({ target }) => {
  const button = target.closest('[data-preset]');
  if (button) apply(button);
});
form.addEventListener('input', ({ target }) => {
  if (target.matches('[aria-invalid]') && textOf(target) === target.dataset.saved) clearFault(target);
  const weight = target.checked && target.closest('[data-row]').querySelector('[name$="-weight"]');
  if (weight) weight.value ||= weight.dataset.saved; // a preset empties the weight of what it switches off
});
for (const one of forms) {
  one.addEventListener('input', mark);
  one.addEventListener('submit', () => {
    settled = [one];
    if (one === form && !isYamlEdited()) settled.push(yamlForm);
    if (one === yamlForm && isInYaml() && !form.querySelector('[data-changed] [name$="-own"]')) settled.push(form);
  });
}
yamlForm.addEventListener('submit', (event) => {
  if (!isChanged(form) || isYamlEdited()) return;
  event.preventDefault(); // the fields have all the changes
  form.requestSubmit();
});
document.addEventListener('click', ({ target }) => {
  if (target.closest('[data-discard]')) settled = forms;
});
// A browser replaces this page in its history if a script submits to the same address, so the address differs.
function submitUnsaved(edited, value) {
  const address = new URL(edited.action);
  address.searchParams.set('unsaved', value);
  const submitter = edited.appendChild(h('button', { name: 'try', value, formaction: address.href, hidden: true }));
  edited.requestSubmit(submitter);
  submitter.remove();
}

document.addEventListener('click', (event) => {
  const edited = event.target.closest('[data-try]') && findEdited([form, yamlForm]);
  const isToYaml = event.target.closest('[data-as-yaml]') && isChanged(form) && !isInYaml() && !isYamlEdited();
  if (!edited && !isToYaml) return; // the links then lead to the presets and to the YAML
  event.preventDefault();
  if (edited) submitUnsaved(edited, 'pods');
  else submitUnsaved(form, 'yaml');
});
addEventListener('beforeunload', (event) => {
  if (forms.some((one) => !settled.includes(one) && isChanged(one))) event.preventDefault();
  settled = [];
});
addEventListener('pageshow', mark); // the browser may have put back what was typed
mark();

const baseOf = (page) => page.querySelector('#profiles [name=base]').value + page.getElementById('t-settings').dataset.key + page.documentElement.dataset.at;
const agreementOf = (page) => page.getElementById('own-schedulers').textContent;
let shownBase = baseOf(document);
followPage(async () => {
  const page = forms.some(isChanged) ? null : await fetchPage();
  if (!page?.getElementById(form.id) || forms.some(isChanged)) return;
  if (baseOf(page) === shownBase && agreementOf(page) === agreementOf(document)) return;
  shownBase = baseOf(page);
  showPage(page);
  mark();
});
