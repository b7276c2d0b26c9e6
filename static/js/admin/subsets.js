// @ts-check
// Locks the subsets' replicas while the strategy is Adaptive, which forbids them.

/** A filled cell stays open, so that it can be cleared. @param {HTMLFormElement} form */
function lockReplicas(form) {
  const isAdaptive = new FormData(form).get('strategy') === 'Adaptive';
  for (const cell of form.querySelectorAll('input[name=subsets-replicas]')) {
    if (!(cell instanceof HTMLInputElement)) continue;
    const isLocked = isAdaptive && !cell.value && cell !== document.activeElement;
    // A disabled input would not be sent, and the server pairs the columns by position.
    Object.assign(cell, { readOnly: isLocked, ariaDisabled: String(isLocked), tabIndex: isLocked ? -1 : 0 });
    cell.title = isLocked ? 'Adaptive takes min and max, not replicas' : '';
  }
}

/** @param {HTMLFormElement} form */
export function startSubsets(form) {
  if (!form.querySelector('.field-subsets')) return;
  lockReplicas(form);
  for (const type of ['input', 'focusout']) form.addEventListener(type, () => lockReplicas(form));
}
