// @ts-check
// A subset's replicas exclude min and max in every subset, and the strategy Adaptive. Typing them changes those fields.

const BOUNDS = 'input[name=subsets-minReplicas], input[name=subsets-maxReplicas]';

/** @param {HTMLInputElement | HTMLSelectElement} field @param {string} value */
function setValue(field, value) {
  if (field.value === value) return;
  field.value = value;
  field.dispatchEvent(new Event('input', { bubbles: true }));
}

/** @param {HTMLFormElement} form */
export function startSubsets(form) {
  form.addEventListener('input', ({ target }) => {
    if (!(target instanceof HTMLInputElement) || target.name !== 'subsets-replicas' || !target.value.trim()) return;
    for (const bound of form.querySelectorAll(BOUNDS)) if (bound instanceof HTMLInputElement) setValue(bound, '');
    const strategy = form.elements.namedItem('strategy');
    if (strategy instanceof HTMLSelectElement && strategy.value === 'Adaptive') setValue(strategy, 'Fixed');
  });
}
