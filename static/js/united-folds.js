// @ts-check
// The folded sections of a UnitedDeployment's page, with the open phase and calculations. The address records them.
import { announce, setProp } from './dom.js';
import { bind } from './keys.js';

/** @param {string} selector */
const findAll = (selector) => /** @type {HTMLElement[]} */ ([...document.querySelectorAll(`main :is(${selector})`)]);

/**
 * @param {string} name
 * @param {string | null} value
 */
export function setParameter(name, value) {
  const url = new URL(location.href);
  if (value === null) url.searchParams.delete(name);
  else url.searchParams.set(name, value);
  history.replaceState(null, '', url);
}

/**
 * @param {string} name
 * @param {boolean} isOpen
 */
function setFold(name, isOpen) {
  const panel = document.getElementById(`fold-${name}`);
  if (!panel) return;
  panel.hidden = !isOpen;
  document.querySelector(`[data-fold="${name}"]`)?.setAttribute('aria-expanded', String(isOpen));
  setParameter('open', findAll('[data-fold][aria-expanded=true]').map((button) => button.dataset.fold).join(','));
  if (isOpen) panel.scrollIntoView({ block: 'nearest' });
}

/** @param {string} slug */
function openPhase(slug) {
  for (const link of findAll('[data-phase]')) {
    const isOpen = link.dataset.phase === slug;
    setProp(link, 'aria-current', isOpen && 'step');
    link.parentElement?.toggleAttribute('data-now', isOpen);
  }
  for (const panel of findAll('[data-panel]')) panel.hidden = panel.dataset.panel !== slug;
  setParameter('phase', slug);
  setFold('reconcile', true);
  announce(document.querySelector(`[data-panel="${slug}"] .ud-rule`)?.textContent ?? slug);
}

/** @param {number} offset */
function stepPhase(offset) {
  const links = findAll('[data-phase]');
  const current = links.findIndex((link) => link.hasAttribute('aria-current'));
  const slug = (links[current + offset] ?? links[current])?.dataset.phase;
  if (slug) openPhase(slug);
}

/**
 * Show or hide the calculation under a subset's row. With many subsets, the server renders only the open ones.
 * @param {Element} row
 * @param {() => void} refresh
 */
function toggleCalculation(row, refresh) {
  const isOpen = row.toggleAttribute('data-open');
  row.querySelector('[aria-controls]')?.setAttribute('aria-expanded', String(isOpen));
  row.nextElementSibling?.toggleAttribute('hidden', !isOpen);
  setParameter('sums', findAll('[data-row][data-open]').map((open) => open.dataset.row).join(',') || null);
  if (isOpen && !row.nextElementSibling?.querySelector('.formula')) refresh();
}

/**
 * @param {MouseEvent} event
 * @param {() => void} refresh
 */
function followLink(event, refresh) {
  const link = /** @type {Element} */ (event.target).closest('[data-sums], [data-phase], [data-opens]');
  if (!(link instanceof HTMLElement) || event.ctrlKey || event.metaKey) return;
  const { sums, phase, opens, opensPhase } = link.dataset;
  const row = sums && document.querySelector(`[data-row="${CSS.escape(sums)}"]`);
  if (sums && !row) return; // on another page of subsets
  event.preventDefault();
  const slug = phase ?? opensPhase;
  if (slug) {
    openPhase(slug);
    findAll(`[data-phase="${slug}"]`)[0]?.focus({ preventScroll: true });
    return;
  }
  setFold(opens ?? 'subsets', true);
  if (row && !row.hasAttribute('data-open')) toggleCalculation(row, refresh);
  (row || document.getElementById(`fold-${opens}`))?.querySelector('button')?.focus();
}

/** @param {() => void} refresh */
export function startFolds(refresh) {
  document.addEventListener('click', (event) => {
    const target = /** @type {Element} */ (event.target);
    const button = target.closest('[data-fold]');
    if (button) setFold(button.getAttribute('data-fold') ?? '', button.ariaExpanded !== 'true');
    const row = target.closest('main [data-row]');
    if (row && target.closest('td.n, [aria-controls]')) toggleCalculation(row, refresh);
    followLink(event, refresh);
  });
  const linked = document.getElementById(location.hash.slice(1))?.closest('.ud-panel[hidden]');
  if (linked) setFold(linked.id.replace('fold-', ''), true);
  bind('[', 'previous reconcile phase', () => stepPhase(-1));
  bind(']', 'next reconcile phase', () => stepPhase(1));
  bind(',', 'earlier reconcile', () => findAll('#u-passes a[rel=prev]')[0]?.click());
  bind('.', 'later reconcile', () => findAll('#u-passes a[rel=next]')[0]?.click());
}

/**
 * Move the history chart's line for the present, which advances between events too.
 * @param {number} now
 */
export function showNow(now) {
  for (const svg of /** @type {NodeListOf<SVGSVGElement>} */ (document.querySelectorAll('.ud-time svg[data-first]'))) {
    const { first, scale, left } = svg.dataset;
    const x = Math.min(Number(left) + Math.max(0, now - Number(first)) * Number(scale), svg.viewBox.baseVal.width).toFixed(1);
    for (const end of ['x1', 'x2']) svg.querySelector('.now')?.setAttribute(end, x);
    svg.querySelector('.future')?.setAttribute('x', x);
  }
}
