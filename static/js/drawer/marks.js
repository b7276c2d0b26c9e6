// @ts-check
// Marks the page beside the drawer: the nodes that a label field matches, and what a saved edit changed.

/** @typedef {{page: string, node: string}} Subject the address of the edited object's page, and its name if it is a node */
/** @typedef {Subject & {path: string, facts: string[], opener: string}} Edit with the page that it was made on, and what that said before */

const STORAGE_KEY = 'podium-edited';
const WATCH_MS = 5000; // scripts draw some parts after the page has loaded
const FACTS = 'h1, dd, td, ul > li, .chip, .verdict-facts > span';
const NODE_SHAPE = ':not(tr)';
const TILE = `[data-node]${NODE_SHAPE}`;
// A style sheet also reaches tiles that are drawn later.
const outlines = new CSSStyleSheet();
document.adoptedStyleSheets.push(outlines);

/** @param {string[]} names */
export function outlineNodes(names) {
  const selectors = names.map((name) => `[data-node="${CSS.escape(name)}"]${NODE_SHAPE}:not(:focus-visible)`);
  outlines.replaceSync(
    selectors.map((selector) => `${selector} { outline: 1.5px solid var(--accent); outline-offset: -1px; }`).join(''),
  );
}

const listFacts = () =>
  [...document.querySelectorAll(`main :is(${FACTS})`)].filter((fact) =>
    !fact.querySelector(`${FACTS}, ${TILE}`) && !fact.closest(`${TILE}, [data-message]`)
  );

/** Return a fact's text without ages, which change by themselves. @param {Element} fact */
function readFact(fact) {
  const copy = /** @type {Element} */ (fact.cloneNode(true));
  for (const time of copy.querySelectorAll('time')) time.remove();
  return (copy.textContent ?? '').replace(/\s+/g, ' ').trim();
}

export const readFacts = () => listFacts().map(readFact);

/**
 * Have the page highlight an edit once it is reloaded.
 * @param {Subject} subject
 * @param {string[]} facts what `readFacts` returned before the edit
 * @param {string} opener selects the control that gets the focus back
 */
export function rememberEdit({ page, node }, facts, opener) {
  try {
    sessionStorage.setItem(STORAGE_KEY, JSON.stringify({ page, node, opener, path: location.pathname, facts }));
  } catch { /* storage is off */ }
}

export function restoreHighlight() {
  try {
    const edit = JSON.parse(sessionStorage.getItem(STORAGE_KEY) ?? 'null');
    sessionStorage.removeItem(STORAGE_KEY);
    if (edit?.path === location.pathname) watchPage(edit);
  } catch { /* storage is off */ }
}

/** Return the new facts on the object's own page, or else its tiles, rows and cards. @param {Edit} edit */
function findChanges({ page, node, facts }) {
  if (page === location.pathname) {
    const known = new Set(facts);
    return listFacts().filter((fact) => !known.has(readFact(fact)));
  }
  const tiles = node ? `, main ${TILE}[data-node="${CSS.escape(node)}"]` : '';
  return [...document.querySelectorAll(`main a[href="${CSS.escape(page)}"]${tiles}`)]
    .filter((link) => !link.closest('[data-message], status-line'))
    .map((link) => link.closest(`${TILE}, tr`) ?? link);
}

/** Highlight what an edit has changed, as the page draws it. @param {Edit} edit */
export function watchPage(edit) {
  let isRevealed = edit.page === location.pathname;
  const mark = () => {
    const opener = document.querySelector(edit.opener);
    if (opener instanceof HTMLElement && document.activeElement === document.body) {
      opener.focus({ preventScroll: true });
    }
    const changes = new Set(findChanges(edit));
    for (const element of [...document.querySelectorAll('[data-edited]'), ...changes]) {
      element.toggleAttribute('data-edited', changes.has(element));
    }
    const visible = isRevealed ? [] : [...changes].filter((element) => element.checkVisibility());
    (visible.find((element) => element.matches(TILE)) ?? visible[0])?.scrollIntoView({ block: 'center' });
    isRevealed ||= visible.length > 0;
  };
  const observer = new MutationObserver(mark);
  observer.observe(document.querySelector('main') ?? document.body, { childList: true, subtree: true });
  setTimeout(() => observer.disconnect(), WATCH_MS);
  mark();
}
