// @ts-check
// Makes the forms that have board/edits/_rewind.html edit the moment on screen, which Back and Step change without a reload.
import { locateMoment } from '../../past.js';

const { dataset } = document.documentElement;

/** @param {import('../../store.js').Store} store @param {import('../../stepper.js').Stepper} stepper */
export function startPastEdits(store, stepper) {
  store.addEventListener('change', (event) => {
    if (store.state.past && !(/** @type {CustomEvent} */ (event).detail.isMove)) return; // an edit must not replace steps unasked
    const head = store.state.cluster.head_seq;
    if (head > Number(dataset.head)) dataset.head = String(head);
  });
  store.addEventListener('rewound', () => stepper.goTo(null));
  document.addEventListener('formdata', (event) => {
    const { formData, target } = /** @type {FormDataEvent} */ (event);
    const isOwnAddress = !('posted' in dataset) && /** @type {Element} */ (target).hasAttribute('data-returns-here');
    if (isOwnAddress) formData.set('next', location.pathname + location.search);
    if (formData.has('rewind')) formData.set('rewind', dataset.at ? `${dataset.at}-${dataset.head}` : '');
  });
  document.addEventListener('submit', ({ target: form }) => {
    if (!(form instanceof HTMLFormElement) || !form.elements.namedItem('rewind')) return;
    form.setAttribute(
      'action',
      locateMoment(Number(dataset.at) || null, '', form.getAttribute('action') || location.href),
    );
  });
}
