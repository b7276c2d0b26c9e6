// @ts-check
// Measures the names in a bar without laying out the page.

const FONT_PX = 10; // as in pod-bar.css

/** @type {CanvasRenderingContext2D | undefined} */ let context;
/** @type {Map<string, number>} */ const letterWidths = new Map();

function createContext() {
  const created = /** @type {CanvasRenderingContext2D} */ (document.createElement('canvas').getContext('2d'));
  created.font = `${FONT_PX}px ${getComputedStyle(document.documentElement).getPropertyValue('--sans')}`;
  return created;
}

/** @param {string} letter */
function measureLetter(letter) {
  context ??= createContext();
  const { width } = context.measureText(letter);
  letterWidths.set(letter, width);
  return width;
}

/** Return the px of a text without kerning. @param {string} text */
export function measureText(text) {
  let width = 0;
  for (const letter of text) width += letterWidths.get(letter) ?? measureLetter(letter);
  return width;
}
