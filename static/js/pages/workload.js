// @ts-check
// The page of a workload or a pool: it follows the cluster, and loads its simulations and its YAML after the rest.
import { awaitFindings } from '../findings.js';
import { startFolds } from '../folds.js';
import { followPage, refreshPage } from '../page-refresh.js';
import '../placements/page-element.js';
import { sendRequest } from '../http.js';
import './problems.js';

/** @param {Element} link Its parent gets the content of the element with the same ID on the linked page. */
async function loadPart(link) {
  const target = link.parentElement;
  if (!target) return;
  target.textContent = link.getAttribute('data-deferred');
  link.removeAttribute('data-deferred');
  const response = await sendRequest(link.getAttribute('href') ?? '').catch(() => null);
  const page = response?.ok ? new DOMParser().parseFromString(await response.text(), 'text/html') : null;
  target.replaceChildren(...(page?.getElementById(target.id)?.childNodes ?? ['The server did not answer. ', link]));
}

function loadParts() {
  for (const link of document.querySelectorAll('a[data-deferred]')) {
    if (!link.closest('details:not([open])')) loadPart(link);
  }
}

startFolds();
loadParts();
document.addEventListener('toggle', loadParts, true);
document.addEventListener('swapped', loadParts);
followPage();
awaitFindings(refreshPage);
