// @ts-check
// The page of a workload or a pool: it follows the cluster, and loads the simulated drain after the rest.
import { startCopying } from '../copy.js';
import { fetchWithRetry } from '../retry.js';
import { fetched, follow, swap } from '../swap.js';
import { running } from '../transport.js';

async function showDrain() {
  const link = document.querySelector('a[data-drain]');
  const target = link?.parentElement;
  if (!link || !target) return;
  target.textContent = 'Simulating a drain…';
  const response = await fetchWithRetry(link.getAttribute('href') ?? '').catch(() => null);
  const page = response?.ok ? new DOMParser().parseFromString(await response.text(), 'text/html') : null;
  target.replaceChildren(...(page?.getElementById(target.id)?.childNodes ?? ['The simulation did not answer.', link]));
}

startCopying();
const first = showDrain();
const { store } = await running;
follow(store, async () => {
  await first;
  const page = await fetched(location.href);
  if (page) swap(page);
  await showDrain();
});
