// @ts-check
// Opens the drawer from links with `data-opens-drawer`. Its code is loaded on first use.
import { restoreHighlight } from './marks.js';

document.addEventListener('click', async (event) => {
  const control = event.target instanceof Element && event.target.closest('[data-opens-drawer]');
  if (!(control instanceof HTMLElement) || event.ctrlKey || event.metaKey || event.shiftKey) return;
  const address = control.getAttribute('href');
  if (address === null) return;
  event.preventDefault();
  const panel = await import('./panel.js').catch(() => null);
  if (panel) panel.openDrawer(address, control);
  else location.href = address;
});

/** The palette's "edit" leads to an object's page with `#edit`. */
function openFromAddress() {
  if (location.hash !== '#edit') return;
  history.replaceState(history.state, '', location.pathname + location.search);
  document.getElementById('edit')?.click();
}

addEventListener('hashchange', openFromAddress);
openFromAddress();
restoreHighlight();
