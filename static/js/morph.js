// Children made anew are laid over those that stand, and only what differs is touched: the browser then styles and lays
// out a few words instead of a panel, and the focus stays where it is. Of listeners `onclick` is handed over, so one
// must not hold on to a node that was made with it.
import { setProp } from './dom.js';

export const morph = (parent, ...children) => morphChildren(parent, children, false);

// For children without `onclick`: equal parts are skipped whole.
export const morphInert = (parent, ...children) => morphChildren(parent, children, true);

export const morphElement = (node, wanted) => become(node, wanted, true);

function morphChildren(parent, children, isInert) {
  const standing = [...parent.childNodes];
  children.forEach((child, at) => {
    const wanted = child instanceof Node ? child : new Text(child);
    if (standing[at]) become(standing[at], wanted, isInert);
    else parent.append(wanted);
  });
  for (const node of standing.slice(children.length)) node.remove();
}

function become(node, wanted, isInert) {
  if (isInert && node.isEqualNode(wanted)) return;
  if (node.nodeName !== wanted.nodeName) node.replaceWith(wanted);
  else if (node instanceof Text) {
    if (node.data !== wanted.data) node.data = wanted.data;
  } else {
    for (const name of node.getAttributeNames()) if (!wanted.hasAttribute(name)) node.removeAttribute(name);
    for (const name of wanted.getAttributeNames()) setProp(node, name, wanted.getAttribute(name));
    if (node.onclick !== wanted.onclick) node.onclick = wanted.onclick;
    morphChildren(node, [...wanted.childNodes], isInert);
  }
}
