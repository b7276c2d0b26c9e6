// @ts-check
// Where each key leads among the squares of a node-field.

/** @typedef {{left: number, top: number, group: unknown}} Place */

/** The nearest place of a line above (-1) or below (1). @param {Place[]} places @param {number} at @param {number} direction */
function findBeyond(places, at, direction) {
  const distances = places.map(({ left, top }) => {
    const down = (top - places[at].top) * direction;
    return down > 1 ? down * 4 + Math.abs(left - places[at].left) : Infinity;
  });
  return distances.reduce((best, distance, index) => (distance < distances[best] ? index : best), at);
}

/** @type {Record<string, (places: Place[], at: number) => number>} */
const MOVES = {
  ArrowLeft: (_, at) => at - 1,
  ArrowRight: (_, at) => at + 1,
  ArrowUp: (places, at) => findBeyond(places, at, -1),
  ArrowDown: (places, at) => findBeyond(places, at, 1),
  PageUp: (places, at) => places.findLastIndex(({ group }, index) => index < at && group !== places[index - 1]?.group),
  PageDown: (places, at) => places.findIndex(({ group }, index) => index > at && group !== places[at].group),
  Home: () => 0,
  End: (places) => places.length - 1,
};

/** @param {KeyboardEvent} event */
export const isMove = (event) => event.key in MOVES && !event.ctrlKey && !event.metaKey && !event.altKey;

/** Return the index of the place to which a key leads. @param {string} key @param {Place[]} places @param {number} at */
export function findTarget(key, places, at) {
  const target = MOVES[key](places, at);
  return places[target] ? target : at;
}
