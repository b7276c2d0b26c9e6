// @ts-check
// Fetches the simulated fixes of each finding that is in or just below the view, one request at a time.
import { startCopying } from '../copy.js';
import { fetchWithRetry } from '../retry.js';

/** @param {Element} finding The row of a finding, or its body on a page that has no rows. */
async function showFixes(finding) {
  const target = /** @type {HTMLElement} */ (finding.querySelector('[data-fix]'));
  const status = Object.assign(document.createElement('p'), { className: 'soft', textContent: 'Simulating fixes…' });
  const waiting = finding.querySelector('[data-searching]');
  target.append(status);
  waiting?.replaceChildren('Searching…');
  const response = await fetchWithRetry(target.dataset.fix ?? '').catch(() => null);
  const fragment = response?.ok ? new DOMParser().parseFromString(await response.text(), 'text/html') : null;
  const [fixes, best] = ['fixes', 'best-fix'].map((id) => fragment?.getElementById(id));
  status.textContent = 'The fixes could not be simulated. Refresh the page to try again.';
  waiting?.replaceChildren('Not available');
  if (fixes) target.replaceChildren(...fixes.childNodes);
  if (best) finding.querySelector('.problem-fix')?.replaceChildren(...best.childNodes);
}

let queue = Promise.resolve();
const observer = new IntersectionObserver((entries) => {
  for (const { target, isIntersecting } of entries) {
    if (!isIntersecting) continue;
    observer.unobserve(target);
    queue = queue.then(() => (target.isConnected ? showFixes(target) : undefined));
  }
}, { rootMargin: '0px 0px 25%' });

function observeFindings() {
  for (const fixes of document.querySelectorAll('[data-fix]:not([data-observed])')) {
    fixes.setAttribute('data-observed', '');
    observer.observe(/** @type {Element} */ (fixes.closest('.problem') ?? fixes.closest('.finding')));
  }
}
observeFindings();
startCopying();
document.addEventListener('swapped', observeFindings);
document.addEventListener('submit', ({ submitter }) => {
  if (!submitter?.closest('.remedy')) return;
  const label = submitter.textContent;
  submitter.textContent = 'Trying…';
  addEventListener('pageshow', () => submitter.replaceChildren(label ?? ''), { once: true }); // Back restores the page as it was left
});
