// @ts-check
// Starts a saved run: it shows the page that the fragment names, with the file in place of a server.
import { getAddress, replaceAddress } from '../address.js';
import { h } from '../dom.js';
import { startKeyboard } from '../keyboard.js';
import { startKeys } from '../keys.js';
import { startMenus } from '../menus.js';
import { setSource } from '../http.js';
import { startTheme } from '../theme.js';
import { Archive } from './archive.js';

const { dataset } = document.documentElement;
const PAGE_FIELDS = ['pod', 'view'];

/** @param {import('./archive.js').Index} index @param {string[]} parts @param {(page: string) => Promise<unknown>} loadPage */
export async function showRun(index, parts, loadPage) {
  const archive = new Archive(index, parts);
  setSource(archive.read);
  const query = settleAddress(archive);
  const page = getAddress().pathname === '/queue/' ? 'queue' : 'board';
  const view = new URLSearchParams({ page, at: query.get('at') ?? '', upto: query.get('upto') ?? '' });
  showPage(page, archive.findFrame(view).frame);
  if (index.cluster) offerCluster(index.cluster);
  document.addEventListener('click', followLink);
  addEventListener('hashchange', () => location.reload()); // a page's script starts once
  startTheme();
  startKeyboard();
  startMenus();
  await loadPage(page);
  startKeys();
}

/** Make the address one of a position that the file has, by default the first, and return its query. @param {Archive} archive */
function settleAddress(archive) {
  const { positions } = archive.index;
  const isGiven = location.hash.startsWith('#/');
  const address = getAddress(
    isGiven ? '' : `/?at=${positions[0].seq}${dataset.opensHidden ? '&hide-answers=true' : ''}`,
  );
  const query = address.searchParams;
  const position = positions[archive.locate(query)];
  for (const name of ['at', 'upto']) query.delete(name);
  if (position !== positions.at(-1)) query.set('at', dataset.at = String(position.seq));
  if (position.upto) query.set('upto', position.upto);
  if (!Object.hasOwn(archive.index.moves, query.get('pod') ?? '')) query.delete('pod');
  replaceAddress(address);
  return query;
}

/** @param {string} page @param {object} frame */
function showPage(page, frame) {
  const template = /** @type {HTMLTemplateElement} */ (document.getElementById(`saved-${page}`));
  dataset.page = page;
  document.getElementById('saved-opening')?.replaceWith(
    template.content,
    h('script', { id: 'frame', type: 'application/json' }, JSON.stringify(frame)),
  );
  document.querySelector('.frame')?.setAttribute('class', `frame frame-saved ${template.dataset.frame ?? ''}`);
  document.querySelector(`.saved-pages [data-page=${page}]`)?.setAttribute('aria-current', 'page');
}

/** The status line is replaced at each step, so the link gets its file when it is used. @param {string} yaml */
function offerCluster(yaml) {
  const address = URL.createObjectURL(new Blob([yaml], { type: 'application/yaml' }));
  document.addEventListener('click', ({ target }) => {
    if (target instanceof Element && target.closest('#status-cluster')) {
      h('a', { href: address, download: 'cluster.yaml' }).click();
    }
  });
}

/** The fragment is the address, so a link keeps the moment and the switches that it has. @param {MouseEvent} event */
function followLink(event) {
  const href = /** @type {Element} */ (event.target).closest('a')?.getAttribute('href');
  if (!href?.startsWith('#') || event.defaultPrevented) return;
  event.preventDefault();
  if (!href.startsWith('#/')) {
    const part = document.getElementById(href.slice(1));
    part?.scrollIntoView();
    return part?.focus();
  }
  const target = getAddress(href.slice(1));
  for (const [name, value] of getAddress().searchParams) {
    if (!PAGE_FIELDS.includes(name)) target.searchParams.set(name, value);
  }
  location.hash = target.pathname + target.search + target.hash;
}
