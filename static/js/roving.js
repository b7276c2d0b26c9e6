// @ts-check
// An element with `data-roving` is one tab stop. Left and Right go through its items in order, and Up and Down by place.

const ITEM = ':is([data-select], .wall a)';
const SIDEWAYS_COST = 4; // a px to the side counts as so many ahead, which keeps Up and Down in their column
const OVERLAP_PX = 2; // boxes that touch may overlap by rounding

/** @param {Element} group @returns {HTMLElement[]} */
const listItems = (group) => /** @type {HTMLElement[]} */ ([...group.querySelectorAll(ITEM)]);

/** Make an item the tab stop of its group, and focus it. @param {HTMLElement} item @param {FocusOptions} [options] */
export function focusItem(item, options) {
  const stop = item.closest('[data-roving]')?.querySelector(`${ITEM}[tabindex="0"]`);
  item.tabIndex = 0;
  item.focus(options);
  if (stop === item) return;
  if (stop instanceof HTMLAnchorElement) stop.tabIndex = -1;
  else stop?.removeAttribute('tabindex');
}

/**
 * Give each group in `root` a tab stop, after its content has changed.
 * @param {Element} root @param {string | null} [focused] the selection of the item that had the focus
 */
export function placeTabStops(root, focused) {
  for (const group of [root, ...root.querySelectorAll('[data-roving]')]) {
    if (!group.matches('[data-roving]') || group.querySelector(`${ITEM}[tabindex="0"]`)) continue;
    group.querySelector(ITEM)?.setAttribute('tabindex', '0');
  }
  if (!focused) return;
  const item = root.querySelector(`[data-select="${CSS.escape(focused)}"]`) ?? root.querySelector(ITEM);
  if (item instanceof HTMLElement) focusItem(item, { preventScroll: true });
}

/** Return the nearest item below (1) or above (-1). @param {HTMLElement[]} items @param {Element} from @param {number} direction */
function findNearest(items, from, direction) {
  const here = from.getBoundingClientRect();
  let nearest;
  let least = Infinity;
  for (const item of items) {
    const box = item.getBoundingClientRect();
    const ahead = direction > 0 ? box.top - here.bottom : here.top - box.bottom;
    if (item === from || !box.height || ahead < -OVERLAP_PX) continue;
    const aside = Math.max(box.left - here.right + 1, here.left - box.right + 1, 0);
    const distance = ahead + SIDEWAYS_COST * aside;
    if (distance < least) [nearest, least] = [item, distance];
  }
  return nearest;
}

/** Move the focus for an arrow, Home or End. Page Up and Page Down go from zone to zone. @param {KeyboardEvent} event */
export function moveFocus(event) {
  const from = /** @type {HTMLElement} */ (event.target);
  const group = from.closest('[data-roving]');
  if (!group || !from.matches(ITEM) || event.altKey || event.ctrlKey || event.metaKey) return;
  const items = listItems(group);
  const at = items.indexOf(from);
  const isZone = (/** @type {Element} */ item) => item.matches('[data-select^="zone:"]');
  /** @type {Record<string, () => HTMLElement | undefined>} */
  const moves = {
    ArrowLeft: () => items[at - 1],
    ArrowRight: () => items[at + 1],
    ArrowUp: () => findNearest(items, from, -1),
    ArrowDown: () => findNearest(items, from, 1),
    PageUp: () => items.slice(0, at).findLast(isZone) ?? items[0],
    PageDown: () => items.slice(at + 1).find(isZone) ?? items.at(-1),
    Home: () => items[0],
    End: () => items.at(-1),
  };
  if (!Object.hasOwn(moves, event.key)) return;
  event.preventDefault();
  const target = moves[event.key]();
  if (target) focusItem(target);
}
