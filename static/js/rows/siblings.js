// @ts-check
// While an element with `data-owner` is hovered or focused, every pod of that owner in a bar is marked.
// One rule does it, so that the marks outlast a redraw and cost a frame nothing.

const MARK =
  'background: color-mix(in srgb, var(--own, var(--bar)) 55%, var(--surface)); outline: 1.5px solid var(--ink); outline-offset: -1.5px;';

/** @param {Element | null} element */
const findOwner = (element) => element?.closest('[data-owner]')?.getAttribute('data-owner') ?? '';

function followPointerAndFocus() {
  const sheet = new CSSStyleSheet();
  let marked = '';
  const mark = (/** @type {Event} */ { target }) => {
    const owner = (target instanceof Element && findOwner(target)) || findOwner(document.activeElement);
    if (owner === marked) return;
    marked = owner;
    sheet.replaceSync(owner && `:root .pod-bar > div i[data-owner=${CSS.escape(owner)}]:not([data-state]) { ${MARK} }`);
  };
  document.adoptedStyleSheets.push(sheet);
  for (const type of ['pointerover', 'focusin']) document.addEventListener(type, mark);
}

if (globalThis.document?.adoptedStyleSheets) followPointerAndFocus();
