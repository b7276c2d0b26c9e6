// Arrow keys among cards in a column and among tiles in a grid.
export const KEYS = { ArrowLeft: [-1, 0], ArrowRight: [1, 0], ArrowUp: [0, -1], ArrowDown: [0, 1] };

// Up and down from card to card, over the lanes.
export function walkCards(root, event) {
  const step = { ArrowUp: -1, ArrowDown: 1 }[event.key];
  const card = event.target.closest('.pod-card');
  if (!step || !card || event.ctrlKey || event.metaKey || event.altKey) return;
  const cards = [...root.querySelectorAll('.pod-card')].filter((one) => one.checkVisibility());
  const next = cards[cards.indexOf(card) + step];
  event.preventDefault();
  next?.focus();
}

// The tile of the next row above or below that stands nearest.
export function beyond(tiles, tile, way) {
  const own = tile.getBoundingClientRect();
  const off = (one) => {
    const box = one.getBoundingClientRect();
    const down = (box.top - own.top) * way;
    return down > 1 ? down * 4 + Math.abs(box.left - own.left) : Infinity;
  };
  const best = tiles.reduce((found, one) => (off(one) < found.far ? { one, far: off(one) } : found), { far: Infinity });
  return best.one;
}
