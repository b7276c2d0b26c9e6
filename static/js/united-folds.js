// @ts-check
// Links into the folds of a UnitedDeployment's page, and the present in its history's chart.
import { openFold, startFolds } from './folds.js';

/** @param {MouseEvent} event */
function followLink(event) {
  const link = /** @type {Element} */ (event.target).closest('main [data-opens]');
  if (!(link instanceof HTMLElement) || event.ctrlKey || event.metaKey) return;
  event.preventDefault();
  openFold('why');
  const section = document.getElementById(link.dataset.opens ?? '');
  section?.scrollIntoView();
  /** @type {HTMLElement | null | undefined} */ (section?.querySelector('summary, [role=region]'))?.focus();
}

export function startUnitedFolds() {
  startFolds();
  document.addEventListener('click', followLink);
  document.getElementById(location.hash.slice(1))?.closest('.fold')?.setAttribute('open', '');
}

/**
 * Move the history chart's line for the present, which advances between events too.
 * @param {number} now
 */
export function showNow(now) {
  for (const svg of /** @type {NodeListOf<SVGSVGElement>} */ (document.querySelectorAll('.ud-time svg[data-first]'))) {
    const { first, scale, left } = svg.dataset;
    const x = Math.min(Number(left) + Math.max(0, now - Number(first)) * Number(scale), svg.viewBox.baseVal.width)
      .toFixed(1);
    for (const end of ['x1', 'x2']) svg.querySelector('.now')?.setAttribute(end, x);
    svg.querySelector('.future')?.setAttribute('x', x);
  }
}
