// @ts-check
// Let it win: who gets its buttons, and what a click on one does.
import { isMirror, postCommand } from './commands.js';

/** @param {{is_choosable?: boolean}} scores */
export function mayChooseWinner({ is_choosable: isChoosable }) {
  const { dataset } = document.documentElement;
  if (!isChoosable || dataset.page !== 'board' || !('mayEdit' in dataset) || 'hidesAnswers' in dataset) return false;
  return !isMirror() || Boolean(document.querySelector('[data-branch]'));
}

/** @param {import('./store.js').Store} store @param {import('./stepper.js').Stepper} stepper */
export function startTieChoices(store, stepper) {
  const { dataset } = document.documentElement;
  let isSaving = false;
  let awaitedNode = '';
  // The button is gone once the cycle is repeated, so its row takes the focus.
  const focusWinner = () => {
    const row = document.querySelector('node-rows .rows-line[data-state=win]');
    if (!awaitedNode || !(row instanceof HTMLElement) || row.dataset.node !== awaitedNode) return;
    awaitedNode = '';
    /** @type {HTMLElement | null} */ (row.querySelector('.rows-total'))?.focus({ preventScroll: true });
  };
  store.addEventListener(
    'change',
    () => awaitedNode && requestAnimationFrame(() => requestAnimationFrame(focusWinner)),
  );
  document.addEventListener('click', async ({ target }) => {
    const button = target instanceof Element && target.closest('[data-lets-win]');
    if (!(button instanceof HTMLElement) || isSaving) return;
    isSaving = true;
    const command = {
      command: 'let-win',
      node: button.dataset.letsWin ?? '',
      cycle: Number(button.dataset.tieCycle),
      head: Number(dataset.head),
    };
    const { ok, error = '', head, address, at } = await postCommand(dataset.base, command);
    isSaving = false;
    if (head) dataset.head = head;
    store.dispatch({ type: 'command', command: { error } });
    if (!ok) return;
    if (address !== location.pathname) return location.assign(address);
    awaitedNode = command.node;
    button.closest('dialog')?.close();
    stepper.goTo(at);
    requestAnimationFrame(focusWinner);
  });
}
