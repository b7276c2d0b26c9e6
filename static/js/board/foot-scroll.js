// @ts-check
// Scrolls within the timeline and the list of edits, which stick to the window's bottom.

/**
 * Scroll an entry into view, and keep the page's place. The page's scroll padding counts the entry as covered.
 * @param {Element | null | undefined} entry
 */
export function revealEntry(entry) {
  if (!entry) return;
  const place = { left: scrollX, top: scrollY };
  entry.scrollIntoView({ block: 'nearest' });
  scrollTo({ ...place, behavior: 'instant' });
}
