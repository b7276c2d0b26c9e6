// The page of the nodes: menus act at once, a click shows a node at the side, and the page follows the news.
import { announce } from '../dom.js';
import { showLately } from '../lately.js';
import { fetchPage, followPage, showPage } from '../page-refresh.js';
import { keepFocus } from '../refocus.js';
import { fetched, fill, isStreaming } from '../swap.js';
import { startTransport } from '../transport.js';

const form = document.querySelector('[data-nodes-form]');
const main = document.getElementById('n-main');
const side = document.getElementById('n-side');
const split = document.querySelector('[data-split]');
const chosen = () => new URLSearchParams(location.search).get('node') ?? '';
let opener = null;

function markRow() {
  for (const row of main.querySelectorAll('tr[data-row]')) row.toggleAttribute('aria-selected', row.dataset.row === chosen());
  for (const row of main.querySelectorAll('tr[aria-selected]')) row.setAttribute('aria-selected', 'true');
}

function address(changes) {
  const url = new URL(location.href);
  for (const [name, value] of Object.entries(changes)) {
    if (value) url.searchParams.set(name, value);
    else url.searchParams.delete(name);
  }
  return url;
}

async function choose(name) {
  opener = document.activeElement;
  const isByKeys = opener.matches(':focus-visible');
  history.replaceState(null, '', address({ node: name }));
  markRow();
  const page = await fetched(address({ part: 'drawer' }));
  if (!page || chosen() !== name) return;
  side.hidden = false;
  split.classList.add('node-split-open');
  fill(side, page.body);
  announce(`Showing details of ${name}`);
  if (isByKeys) side.focus({ preventScroll: true });
  showLately(side);
}

function close() {
  if (side.hidden) return;
  const held = side.contains(document.activeElement) || document.activeElement === document.body;
  const name = chosen();
  history.replaceState(null, '', address({ node: '' }));
  side.hidden = true;
  split.classList.remove('node-split-open');
  markRow();
  const back = opener?.isConnected && opener !== document.body ? opener : main.querySelector(`[data-node="${CSS.escape(name)}"]`);
  if (held) back?.focus({ preventScroll: true });
}

async function look() {
  const page = await fetchPage();
  if (!page) return;
  const freshSide = page.getElementById('n-side');
  freshSide.replaceWith(freshSide.cloneNode());
  showPage(page);
  markRow();
  refreshSide(freshSide);
}

// In a run, what was said of the last cycles stays: it is costly to compute.
function refreshSide(fresh) {
  if (side.hidden || !fresh.children.length) return;
  const held = isStreaming(store.state) && side.querySelector('[data-lately]');
  if (held) fresh.querySelector('[data-lately]')?.replaceWith(held);
  fill(side, fresh);
  if (!held) showLately(side);
}

form.querySelector('[type=submit]').hidden = true;
form.addEventListener('change', ({ target }) => target.matches('select') && form.requestSubmit());
form.addEventListener('submit', (event) => {
  event.preventDefault();
  keepFocus([`[name="${document.activeElement.name}"]`]);
  const url = new URL(location.pathname, location.href);
  for (const name of ['view', 'at', 'node']) {
    const value = new URLSearchParams(location.search).get(name);
    if (value) url.searchParams.set(name, value);
  }
  for (const [name, value] of new FormData(form)) if (value || name === 'group') url.searchParams.set(name, value);
  location.href = url.href;
});
document.addEventListener('click', (event) => {
  if (event.ctrlKey || event.metaKey || event.shiftKey) return;
  const link = event.target.closest('[data-node]');
  if (link && !side.contains(link)) choose(link.dataset.node);
  else if (event.target.closest('[data-side-close]')) close();
  else return;
  event.preventDefault();
});
document.addEventListener('keydown', (event) => {
  if (event.key === 'Escape' && !event.defaultPrevented && !document.querySelector('dialog[open]')) close();
});

markRow();
showLately(side);
const { store } = startTransport();
followPage(look);
