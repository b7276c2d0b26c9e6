// @ts-check
// Finds text that is covered, printed over other text, or cut off. layout.py runs this in a page.
// Not findings: what scrolling reveals, what a sticky bar or a dialog covers, and a name that ends in an ellipsis.

/** @typedef {{left: number, right: number, top: number, bottom: number}} Box */
/**
 * One line of a text node. `box` is its visible part, and `cutter` the ancestor that hides the rest for good.
 * @typedef {{text: string, element: Element, layer: Element | null, box: Box, cutter: Element | null}} Line
 */
/** @typedef {{kind: string, text: string, element: Element}} Finding */

const SLACK_PX = 2; // for rounding, and for the space beside a letter
const LEADING = 0.25; // about the share of a line's box above its small letters, and below them
const HEADLINE_PX = 16; // --t-16
const SENTENCE_PX = 13; // --t-13; smaller text is a caption
const SENTENCE_WORDS = 7; // a guess at what is too long for a name or a label
const PROBES = [0.15, 0.5, 0.85]; // along a line: near both ends, and in the middle
const AXES = /** @type {const} */ ([['overflowX', 'left', 'right'], ['overflowY', 'top', 'bottom']]);

/**
 * @template T
 * @param {(element: Element) => T} compute
 * @returns {(element: Element) => T}
 */
function cacheResults(compute) {
  const results = new Map();
  return (element) => {
    if (!results.has(element)) results.set(element, compute(element));
    return results.get(element);
  };
}

const getStyle = cacheResults((element) => getComputedStyle(element));
const getBox = cacheResults((element) => element.getBoundingClientRect());

/** @type {(element: Element) => Element | null} the bar, dialog or menu in which an element floats above the page */
const findLayer = cacheResults((element) => {
  const { position } = getStyle(element);
  if (position === 'fixed' || position === 'sticky') return element;
  if (element.matches(':popover-open, dialog')) return element;
  return element.parentElement && findLayer(element.parentElement);
});

/** @type {(element: Element) => Element[]} the elements that clip an element's content, from the inside out */
const listClippers = cacheResults((element) => {
  if (element === document.body) return [];
  const { display, overflow } = getStyle(element);
  const outer = listClippers(findContainer(element) ?? document.body);
  if (overflow === 'visible' || display === 'inline' || display === 'contents') return outer;
  return [element, ...outer];
});

/** A positioned element escapes the ancestors inside its containing block. @param {Element} element */
function findContainer(element) {
  const isOutOfFlow = ['absolute', 'fixed'].includes(getStyle(element).position);
  if (isOutOfFlow && element instanceof HTMLElement) return element.offsetParent;
  return element.parentElement;
}

/** @param {Element} element */
function isShown(element) {
  if (!element.checkVisibility({ opacityProperty: true, visibilityProperty: true })) return false;
  if (getStyle(element).color === 'rgba(0, 0, 0, 0)') return false;
  const isForScreenReaders = listClippers(element).some((clipper) => Math.round(getBox(clipper).width) === 1);
  return !isForScreenReaders;
}

/** @param {Element} element @param {DOMRect} whole the box of a line of its text */
function clipLine(element, whole) {
  const margin = whole.height * LEADING;
  const box = { left: whole.left, right: whole.right, top: whole.top + margin, bottom: whole.bottom - margin };
  let cutter = null;
  for (const [overflow, low, high] of AXES) {
    let canScroll = false;
    for (const clipper of listClippers(element)) {
      const mode = getStyle(clipper)[overflow];
      if (mode === 'visible') continue;
      canScroll ||= mode === 'auto' || mode === 'scroll';
      const edge = getBox(clipper);
      const sticksOut = box[low] < edge[low] - SLACK_PX || box[high] > edge[high] + SLACK_PX;
      if (sticksOut && !canScroll) cutter ??= clipper;
      box[low] = Math.max(box[low], edge[low]);
      box[high] = Math.min(box[high], edge[high]);
    }
  }
  return { box, cutter };
}

/** @returns {Generator<Line>} */
function* listLines() {
  const range = new Range();
  const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
  while (walker.nextNode()) {
    const { data: text, parentElement: element } = /** @type {Text} */ (walker.currentNode);
    if (!/[\p{L}\d]/u.test(text)) continue;
    if (!element || !isShown(element)) continue;
    range.selectNode(walker.currentNode);
    for (const whole of range.getClientRects()) {
      if (whole.width > SLACK_PX) yield { text, element, layer: findLayer(element), ...clipLine(element, whole) };
    }
  }
}

/** @param {Box} box */
const hasArea = (box) => box.right - box.left > SLACK_PX && box.bottom - box.top > SLACK_PX / 2;

/** @param {Line} line @returns {Finding[]} */
function findCut({ text, element, box, cutter }) {
  if (!cutter) return [];
  const fontSize = parseFloat(getStyle(element).fontSize);
  const wholeText = cutter instanceof HTMLElement ? cutter.innerText : text;
  if (!hasArea(box)) {
    const isHeadline = fontSize >= HEADLINE_PX && box.bottom <= box.top;
    return isHeadline ? [{ kind: 'headline cut off', text: wholeText, element }] : [];
  }
  if (getStyle(cutter).textOverflow !== 'ellipsis') return [{ kind: 'cut off', text, element }];
  if (cutter.matches('details:not([open]) > summary')) return []; // a click shows the rest
  const isSentence = fontSize >= SENTENCE_PX && wholeText.split(' ').length >= SENTENCE_WORDS;
  return isSentence ? [{ kind: 'sentence cut off', text: wholeText, element }] : [];
}

/** @param {Element} element */
function isOpaque(element) {
  const { opacity, backgroundColor } = getStyle(element);
  return opacity === '1' && !/rgba|\//.test(backgroundColor);
}

/** @param {Line} line @param {number} y its middle in the window */
function isCovered({ element, layer, box }, y) {
  return PROBES.some((share) => {
    const stack = document.elementsFromPoint(box.left + share * (box.right - box.left), y);
    const above = stack.slice(0, Math.max(stack.indexOf(element), 0));
    return above.filter(isOpaque).some((over) => findLayer(over) === layer);
  });
}

/** Probing is slow, and only needed where a line meets an opaque element. @param {Line[]} lines */
function listCoverable(lines) {
  const covers = [...document.body.querySelectorAll('*')]
    .filter((element) => element.checkVisibility() && isOpaque(element))
    .map((element) => ({ element, box: getBox(element).toJSON() }));
  return lines.filter(({ element, box }) =>
    covers.some((cover) => hasArea(intersectBoxes(box, cover.box)) && !cover.element.contains(element))
  );
}

/** Scrolls through the page and back, because only points in the window can be probed. @param {Line[]} lines */
function listCovered(lines) {
  const start = scrollY;
  const covered = lines.filter((line) => {
    const middle = start + (line.box.top + line.box.bottom) / 2;
    if (line.layer) scrollTo({ top: start, behavior: 'instant' });
    else if (middle < scrollY || middle >= scrollY + innerHeight) {
      scrollTo({ top: start + line.box.top, behavior: 'instant' });
    }
    return isCovered(line, middle - scrollY);
  });
  scrollTo({ top: start, behavior: 'instant' });
  return covered;
}

/** @param {Box} a @param {Box} b */
const intersectBoxes = (a, b) => ({
  left: Math.max(a.left, b.left),
  right: Math.min(a.right, b.right),
  top: Math.max(a.top, b.top),
  bottom: Math.min(a.bottom, b.bottom),
});

/** @param {Line[]} lines from the top down @returns {Generator<Finding>} */
function* findOverprints(lines) {
  for (const [index, line] of lines.entries()) {
    for (const other of lines.slice(index + 1)) {
      if (other.box.top >= line.box.bottom) break;
      if (other.layer !== line.layer) continue;
      if (other.element === line.element) continue; // a line with an ellipsis has two boxes
      if (!hasArea(intersectBoxes(line.box, other.box))) continue;
      yield { kind: 'overprinted', text: `${line.text} | ${other.text}`, element: line.element };
    }
  }
}

/** @param {Finding} finding */
function describeFinding({ kind, text, element }) {
  const owner = element.closest('[id], [class]') ?? element;
  const place = [owner.localName + (owner.id && `#${owner.id}`), ...owner.classList].join('.');
  return `${kind} in ${place}: ${text.replace(/\s+/g, ' ').trim()}`;
}

/**
 * @param {[kind: string, selector: string][]} known the findings to leave out
 * @returns {string[]}
 */
export function findUnreadableText(known) {
  const lines = [...listLines()].sort((a, b) => a.box.top - b.box.top);
  const visible = lines.filter((line) => hasArea(line.box));
  const covered = listCovered(listCoverable(visible));
  const findings = [
    ...lines.flatMap(findCut),
    ...covered.map((line) => ({ kind: 'covered', ...line })),
    ...findOverprints(visible.filter((line) => !covered.includes(line))),
  ];
  const isKnown = (/** @type {Finding} */ finding) =>
    known.some(([kind, selector]) => finding.kind === kind && finding.element.closest(selector));
  return [...new Set(findings.filter((finding) => !isKnown(finding)).map(describeFinding))];
}
