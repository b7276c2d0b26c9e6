// @ts-check
// Looks up the best fix for each row that scrolls into view, one request at a time.
import { better } from '../fixes.js';
import { fetchWithRetry } from '../retry.js';

/** @param {string} address */
async function findBestFix(address) {
  const fixes = [];
  for (let next = 0; next !== null;) {
    const response = await fetchWithRetry(`${address}&from=${next}`);
    const body = await response.json();
    if (!response.ok) return body.error;
    fixes.push(...body.fixes);
    next = body.next;
  }
  const best = fixes.filter((fix) => fix.outcome === 'fits').sort(better)[0];
  return best ? `${best.title} (risk: ${best.risk})`.replace(/`|\*\*/g, '') : 'No fix found';
}

let queue = Promise.resolve();
const observer = new IntersectionObserver((entries) => {
  for (const { target, isIntersecting } of entries) {
    if (!isIntersecting) continue;
    observer.unobserve(target);
    target.textContent = 'Searching for a fix…';
    queue = queue.then(async () => {
      if (!target.isConnected) return;
      target.textContent = await findBestFix(target.getAttribute('data-fixes') ?? '').catch(() => 'Find a fix');
    });
  }
});

function observeRows() {
  for (const link of document.querySelectorAll('[data-fixes]:not([data-observed])')) {
    link.setAttribute('data-observed', '');
    observer.observe(link);
  }
}
observeRows();
document.addEventListener('swapped', observeRows);
