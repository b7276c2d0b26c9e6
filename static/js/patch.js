// @ts-check
// Applies the difference between two versions of the server's HTML to the page. Nodes stay where the server still has
// them, and with them what was typed, focused, scrolled or added by a script. `data-scripted` parts are skipped.
const OWN_ATTRIBUTES = ['data-swap', 'data-key']; // see swap.js

/** @param {Node} node */
function identifyNode(node) {
  if (!(node instanceof Element)) return node.nodeName;
  const choice = node.matches('option, [type=radio], [type=checkbox]')
    ? (node.getAttribute('value') ?? node.textContent)
    : '';
  return [node.nodeName, node.getAttribute('id') ?? node.classList[0], node.getAttribute('name'), choice].join(' ');
}

/** @param {Node} node */
const readAttributes = (node) =>
  new Map(node instanceof Element ? [...node.attributes].map(({ name, value }) => [name, value]) : []);

/** A node of the page, and what the server last said of it. Make it before any script changes the node. */
export class ServerNode {
  /** @type {ServerNode[]} children with fields that have left the page, and get their values back if they return */
  removed = [];

  /** @param {ChildNode} node */
  constructor(node) {
    this.node = node;
    this.identity = identifyNode(node);
    this.text = node.nodeValue;
    this.attributes = readAttributes(node);
    /** @type {ServerNode[]} */
    this.children = this.attributes.has('data-swap') ? [] : [...node.childNodes].map((child) => new ServerNode(child));
  }

  /** @param {Node} fresh */
  patch(fresh) {
    const { node } = this;
    if (fresh.nodeValue !== this.text) node.nodeValue = this.text = fresh.nodeValue;
    if (!(node instanceof Element) || node.hasAttribute('data-scripted')) return;
    this.patchAttributes(node, readAttributes(fresh));
    if (!node.hasAttribute('data-swap')) this.patchChildren(node, [...fresh.childNodes]);
  }

  /** @param {Element} element @param {Map<string, string>} attributes */
  patchAttributes(element, attributes) {
    for (const name of new Set([...this.attributes.keys(), ...attributes.keys()])) {
      const value = attributes.get(name);
      if (value === this.attributes.get(name) || OWN_ATTRIBUTES.includes(name)) continue;
      if (value === undefined) element.removeAttribute(name);
      else element.setAttribute(name, value);
    }
    this.attributes = attributes;
  }

  /** @param {Element} parent @param {ChildNode[]} freshNodes */
  patchChildren(parent, freshNodes) {
    const unmatched = [...this.children, ...this.removed];
    const children = freshNodes.map((fresh) => {
      const identity = identifyNode(fresh);
      const index = unmatched.findIndex((child) => child.identity === identity);
      if (index < 0) return new ServerNode(document.importNode(fresh, true));
      const [child] = unmatched.splice(index, 1);
      child.patch(fresh);
      return child;
    });
    const isSameOrder = children.length === this.children.length &&
      children.every((child, index) => child === this.children[index]);
    if (isSameOrder) return;
    for (const { node } of unmatched) node.remove();
    this.removed = unmatched.filter(({ node }) =>
      node instanceof Element && node.querySelector('input, select, textarea')
    );
    this.children = children;
    arrangeNodes(parent, children.map(({ node }) => node));
  }
}

/** Put the nodes in order. An element that is moved loses its focus and scroll position, so text gives way. @param {Element} parent @param {ChildNode[]} nodes */
function arrangeNodes(parent, nodes) {
  nodes.forEach((node, index) => {
    const previous = nodes[index - 1];
    const isInOrder = !previous || previous.compareDocumentPosition(node) & Node.DOCUMENT_POSITION_FOLLOWING;
    if (node instanceof Element && node.parentNode === parent && isInOrder) return;
    if (previous) previous.after(node);
    else parent.prepend(node);
  });
}
