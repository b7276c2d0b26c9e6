// @ts-check
// The address of the page that is shown. A saved run is one file, and keeps that address in its fragment.

/** Whether this page is in a saved run, which has no server. */
export const isSaved = Boolean(globalThis.document?.documentElement?.dataset.saved);

/** Resolve an address against the page's own, which is the default. @param {string | URL} address */
export function getAddress(address = '') {
  const own = isSaved ? new URL(location.hash.slice(1), 'file:///') : new URL(location.href);
  return address ? new URL(address, own) : own;
}

/** Change the address without a new entry in the history. @param {string | URL} address */
export function replaceAddress(address) {
  const { pathname, search, hash } = getAddress(address);
  history.replaceState(history.state, '', `${isSaved ? '#' : ''}${pathname}${search}${hash}`);
}

/** Return what a link to this address has as its `href`, or null if a saved run lacks that page. @param {string} address */
export function locateLink(address) {
  if (!isSaved || /^(#|blob:)/.test(address)) return address;
  return /^\/queue\/($|[?#])/.test(address) ? `#${address}` : null;
}

/** Return what this tab has chosen, or null. @param {string} name */
export const recallChoice = (
  name,
) => (isSaved ? getAddress().searchParams.get(name) : sessionStorage.getItem(`podium-${name}`));

/** @param {string} name @param {string | number | boolean} choice */
export function rememberChoice(name, choice) {
  if (!isSaved) return sessionStorage.setItem(`podium-${name}`, String(choice));
  const address = getAddress();
  address.searchParams.set(name, String(choice));
  replaceAddress(address);
}
