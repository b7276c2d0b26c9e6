// A list of which nearly all is new, several times a second: to write into the nodes that stand, place by place, costs
// less than making them anew, and can be spread over frames without the list ever being short.
const AT_ONCE = 15; // nodes that get another item in one frame

// As `keyed` (dom.js), which can take over at any time; `patch` must be able to turn a node into that of any item.
// Yields true where a frame has had its share.
export function* overwrite(parent, items, keyOf, create, patch) {
  const before = parent.keyedNodes;
  for (const node of [...parent.children].slice(items.length)) node.remove();
  const standing = [...parent.children];
  const held = new Map(standing.map((node) => [node, node])); // under no item's key until it is written
  parent.keyedNodes = held;
  let changed = 0;
  for (const [at, item] of items.entries()) {
    const node = standing[at] ?? parent.appendChild(create(item));
    patch(node, item);
    held.delete(node);
    held.set(keyOf(item), node);
    if (before?.get(keyOf(item)) !== node && ++changed % AT_ONCE === 0) yield true;
  }
}
