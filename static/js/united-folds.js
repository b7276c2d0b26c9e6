// @ts-check
// The folded sections of a UnitedDeployment's page, with the open phase. The address records them.
import { announce, setProp } from './dom.js';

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
  document.getElementById('reconcile')?.scrollIntoView({ block: 'nearest' });
  announce(document.querySelector(`[data-panel="${slug}"] .ud-rule`)?.textContent ?? slug);
}

/** @param {MouseEvent} event */
function followLink(event) {
  const link = /** @type {Element} */ (event.target).closest('main :is([data-phase], [data-opens])');
  if (!(link instanceof HTMLElement) || event.ctrlKey || event.metaKey) return;
  event.preventDefault();
  setFold('why', true);
  const slug = link.dataset.phase ?? link.dataset.opensPhase;
  if (slug) openPhase(slug);
  findAll(slug ? `[data-phase="${slug}"]` : '#subsets [role=region]')[0]?.focus();
}

export function startFolds() {
  document.addEventListener('click', (event) => {
    const button = /** @type {Element} */ (event.target).closest('[data-fold]');
    if (button) setFold(button.getAttribute('data-fold') ?? '', button.ariaExpanded !== 'true');
    followLink(event);
  });
  const linked = document.getElementById(location.hash.slice(1))?.closest('.ud-panel[hidden]');
  if (linked) setFold(linked.id.replace('fold-', ''), true);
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
