// How the last cycles met a node: fetched when it is looked at, because it is computed anew.
import { fetched, fill } from './swap.js';

export async function showLately(within = document) {
  for (const place of within.querySelectorAll('[data-lately]')) {
    const page = place.checkVisibility() && await fetched(place.dataset.lately);
    if (page && place.isConnected) fill(place, page.body);
  }
}
