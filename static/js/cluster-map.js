// @ts-check
// A cluster map is one Tab stop. Arrow keys move between its pools and nodes, and Escape returns to the map.
import { KEYS, beyond } from './elements/walk.js';

/** @param {KeyboardEvent} event */
function moveFocus(event) {
  const focused = /** @type {HTMLElement} */ (event.target);
  const map = focused.closest?.('.cluster-map[tabindex]');
  if (!(map instanceof HTMLElement) || event.ctrlKey || event.metaKey || event.altKey) return;
  if (event.key === 'Escape') return map.focus();
  const direction = KEYS[/** @type {keyof KEYS} */ (event.key)];
  if (!direction) return;
  event.preventDefault();
  const tiles = /** @type {HTMLElement[]} */ ([...map.querySelectorAll('a, button')]);
  const [across, down] = direction;
  if (!tiles.includes(focused)) tiles[0]?.focus();
  else (across ? tiles[tiles.indexOf(focused) + across] : beyond(tiles, focused, down))?.focus();
}

export function startClusterMaps() {
  document.addEventListener('keydown', moveFocus);
}
