// @ts-check
// Keeps a page's open fold in its address, as ?tab=. See object-page.css.
import { asked, setQuery } from './query.js';

/** Open the fold whose `data-tab` has this name, among any others that it once had. @param {string} name */
export function openFold(name) {
  const fold = document.querySelector(`.fold[data-tab~="${CSS.escape(name)}"]`);
  if (fold instanceof HTMLDetailsElement) fold.open = true;
}

export function startFolds() {
  const recordOpenFold = () => {
    const names = document.querySelector('.fold[data-tab][open]')?.getAttribute('data-tab') ?? '';
    setQuery({ tab: names.split(' ')[0] });
  };
  document.addEventListener(
    'toggle',
    ({ target }) => target instanceof Element && target.matches('.fold[data-tab]') && recordOpenFold(),
    true,
  );
  openFold(asked().get('tab') ?? '');
}
