// @ts-check
// A page that came without the dry run of a long queue (pods/_dry_run.html) is fetched again with it.
import { announce, setText } from './dom.js';
import { fetchPage } from './page-refresh.js';
import { fetched } from './swap.js';

const FAILED = 'The forecast could not be loaded, so the effect of the other pending pods is unknown.';

/** @param {Document} page */
const findBanner = (page) => page.querySelector('#dry-run:not([hidden])');

/**
 * Load the dry run if this page lacks it, and return a function that brings the page up to date.
 * @param {(page: Document) => void} show puts a fetched page in place
 * @param {() => string} describe returns the result to announce
 * @returns {() => Promise<void>}
 */
export function startDryRun(show, describe = () => '') {
  const banner = document.getElementById('dry-run');
  const [words, link] = [banner?.querySelector('p'), banner?.querySelector('a')];
  const running = words?.textContent ?? '';
  let latest = {};

  /** @param {Document | null} page the page without the dry run, or null if that is the one shown */
  async function complete(page) {
    if (!banner || !words || !link) return;
    const mine = (latest = {});
    const url = new URL(location.href);
    url.searchParams.set('wait', '1');
    setText(words, running);
    link.hidden = document.activeElement !== link;
    const whole = await fetched(url);
    if (mine !== latest) return;
    if (whole) return finish(whole);
    if (page) show(page);
    setText(words, FAILED);
    setText(link, 'Load again');
    banner.hidden = link.hidden = false;
    announce(FAILED);
  }

  /** @param {Document} page */
  function finish(page) {
    latest = {};
    show(page);
    if (!banner || banner.hidden) return;
    if (banner.contains(document.activeElement)) document.getElementById('page')?.focus({ preventScroll: true });
    banner.hidden = true;
    announce(`The page is up to date. ${describe()}`.trim(), banner);
  }

  link?.addEventListener('click', (event) => {
    event.preventDefault();
    complete(null);
  });
  if (findBanner(document)) complete(null);
  return async () => {
    latest = {};
    const page = await fetchPage();
    if (page) await (findBanner(page) ? complete(page) : finish(page));
  };
}
