// @ts-check
// Keeps the list of a scenario's remaining steps up to date.
import { fetched, follow, swap } from '../swap.js';
import { running } from '../transport.js';

const { store } = await running;
follow(store, async () => {
  const page = await fetched(location.href);
  if (page) swap(page);
});
