// @ts-check
// The switch for Early Pop. It shows the cluster's setting, so it moves only once the change is stored.
import { blocked, send } from '../commands.js';

/** @param {HTMLElement} label @param {import('../store.js').Store} store @param {string} base */
export function startEarlyPop(label, store, base) {
  const input = /** @type {HTMLInputElement} */ (label.firstElementChild);
  function draw() {
    const { rules } = store.state;
    label.hidden = rules.is_classic || Boolean(document.documentElement.dataset.mirror);
    input.checked = rules.pop_from_backoff;
    input.disabled = Boolean(blocked(store.state, 'early-pop-on'));
  }
  input.addEventListener('click', (event) => {
    event.preventDefault();
    send(store, base, { command: input.checked ? 'early-pop-on' : 'early-pop-off' });
  });
  store.addEventListener('painted', draw);
  draw();
}
