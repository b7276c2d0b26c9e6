// @ts-check
// Finds what keeps a user from the controls of an open pop-up. See find_pop_up_faults in layout.py.

/** @param {Element} popUp @returns {string[]} */
export function findUnreachableControls(popUp) {
  if (!popUp.matches(':popover-open')) return ['not in the top layer'];
  const { left, top, right, bottom } = popUp.getBoundingClientRect();
  const isInside = left >= 0 && top >= 0 && right <= innerWidth + 0.5 && bottom <= innerHeight + 0.5;
  if (!isInside) return ['outside the window'];
  if (popUp.scrollWidth > popUp.clientWidth) return ['scrolls sideways'];

  /** @param {Element} control */
  function isUnderPointer(control) {
    control.scrollIntoView({ block: 'nearest' });
    const [box] = control.getClientRects();
    const hits = [0.1, 0.5, 0.9].map((x) => document.elementFromPoint(box.x + x * box.width, box.y + box.height / 2));
    return hits.every((hit) => control.contains(hit));
  }

  return [...popUp.querySelectorAll('a[href], button, label, summary, [role=option]')]
    .filter((control) => control.checkVisibility() && !isUnderPointer(control))
    .map((control) => `covered: ${control.textContent?.trim()}`);
}
