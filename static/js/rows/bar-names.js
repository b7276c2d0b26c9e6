// @ts-check
// Names the pods that a row only counts, while its bar has the keyboard's focus. Escape hides the names.
import { h } from '../dom.js';
import '../pop-up.js';

// The bar's label has the same words for a screen reader.
const names = h('pop-up', { class: 'bar-names', popover: 'manual', 'aria-hidden': 'true' });
const observer = new MutationObserver(showNames);

function showNames() {
  const text = document.querySelector('.rows-bar:focus-visible')?.getAttribute('data-names');
  if (!text) return names.remove();
  names.textContent = text;
  if (!names.isConnected) document.body.append(names);
}

function hideNames() {
  observer.disconnect();
  names.remove();
}

document.addEventListener('focusin', ({ target }) => {
  if (!(target instanceof Element && target.matches('.rows-bar'))) return;
  observer.observe(target, { attributeFilter: ['data-names'] });
  showNames();
});
document.addEventListener('focusout', hideNames);
document.addEventListener('keydown', ({ key }) => key === 'Escape' && hideNames(), { capture: true });
