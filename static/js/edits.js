// @ts-check
// Ends an edit that the drawer saved, and keeps the header's list of edits current.
import { h } from './dom.js';
import { then } from './past.js';
import { fetched, fill, follow } from './swap.js';

const { base, timeline: stepping } = document.documentElement.dataset;
const getAddress = () => location.pathname + location.search;

/**
 * Posts a form that returns to this page. Returns false if the user cannot change the cluster here.
 * @param {string} path
 * @param {Record<string, string | number>} values
 */
function postEdit(path, values) {
  const token = document.querySelector('#edit-restore [name=csrfmiddlewaretoken]');
  if (!token) return false;
  const fields = Object.entries({ ...values, next: getAddress() }).map(([name, value]) => h('input', { type: 'hidden', name, value }));
  const action = `${base}${path}${stepping ? '' : '?settle=1'}`;
  document.body.appendChild(h('form', { method: 'post', action, hidden: true }, token.cloneNode(), ...fields)).submit();
  return true;
}

/**
 * Reloads the page with the result of the change. A Diagnose page first runs the cluster until it settles.
 * @param {{first: number, last: number}} events
 */
export function finishEdit({ first, last }) {
  if (last < first || !postEdit('edits/finish/', { last })) location.reload();
}

/**
 * Cordons or uncordons a node from a Diagnose page. Returns false on any other page.
 * @param {string} form
 * @param {string} node
 */
export const cordonAndSettle = (form, node) => !stepping && postEdit(`nodes/${encodeURIComponent(node)}/`, { form });

/** @param {HTMLElement} menu */
async function refreshMenu(menu) {
  const query = new URLSearchParams({ next: getAddress(), ...(stepping && { stepping }) });
  const fresh = (await fetched(then(`${menu.dataset.url}?${query}`)))?.getElementById(menu.id);
  if (!fresh || fresh.dataset.key === menu.dataset.key) return;
  menu.dataset.key = fresh.dataset.key;
  fill(menu, fresh);
}

/** @param {import('./store.js').Store} store */
export function startEditMenu(store) {
  const menu = document.getElementById('edit-menu');
  if (!menu) return;
  /** @param {{seq: number, wanted?: string}} cluster */
  const getVersion = ({ seq, wanted }) => (wanted === 'running' ? 0 : seq);
  follow(store, () => refreshMenu(menu), getVersion);
}
