// @ts-check
// The rows' bar on a page that the server renders. The tag `node_bar` writes this element.
import { buildPodBar } from '../rows/pod-bar.js';

// A bar is drawn only once it is laid out, so hidden ones cost nothing, and patch.js never takes the drawing for the server's.
const observer = new ResizeObserver((entries) => {
  for (const { target, contentRect } of entries) /** @type {NodeBar} */ (target).resize(contentRect.width);
});

class NodeBar extends HTMLElement {
  static observedAttributes = ['data-bar'];
  width = 0;

  connectedCallback() {
    observer.observe(this);
  }

  disconnectedCallback() {
    observer.unobserve(this);
  }

  attributeChangedCallback() {
    this.draw();
  }

  /** @param {number} width */
  resize(width) {
    if (width === this.width) return;
    this.width = width;
    this.draw();
  }

  draw() {
    if (!this.width || !this.dataset.bar) return;
    const { bar, ...options } = JSON.parse(this.dataset.bar);
    this.replaceChildren(
      buildPodBar(bar, {
        ...options,
        width: this.width,
        overflow: options.incoming && parseFloat(getComputedStyle(this).marginRight),
      }),
    );
  }
}

customElements.define('node-bar', NodeBar);
