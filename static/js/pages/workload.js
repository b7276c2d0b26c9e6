// @ts-check
// The page of a workload or a pool: it follows the cluster, and loads the simulated drain and fixes after the rest.
import { fetchWithRetry } from '../retry.js';
import { fetched, follow, swap } from '../swap.js';
import { running } from '../transport.js';
import './problems.js';

async function showDrain() {
  const link = document.querySelector('a[data-drain]');
  const target = link?.parentElement;
  if (!link || !target) return;
  link.removeAttribute('data-drain');
  target.textContent = 'Simulating a drain…';
  const response = await fetchWithRetry(link.getAttribute('href') ?? '').catch(() => null);
  const page = response?.ok ? new DOMParser().parseFromString(await response.text(), 'text/html') : null;
  target.replaceChildren(...(page?.getElementById(target.id)?.childNodes ?? ['The simulation did not answer.', link]));
}

showDrain();
document.addEventListener('swapped', showDrain);

const { store } = await running;
follow(store, async () => {
  const page = await fetched(location.href);
  if (page && swap(page).done.length) document.dispatchEvent(new Event('swapped'));
});
