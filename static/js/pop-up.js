// @ts-check
// <pop-up popover="manual">: a surface in the browser's top layer, which no part of the page can cover or clip.
// As the child of a <details> it shows while that is open, and elsewhere while it is in the page.
// css/components/pop-up.css keeps it beside its anchor, and inside the window.

class PopUp extends HTMLElement {
  // Unlike the event `toggle`, an observer runs before the next key is handled.
  #observer = new MutationObserver(() => this.#followParent());

  connectedCallback() {
    if (this.parentElement) this.#observer.observe(this.parentElement, { attributeFilter: ['open'] });
    this.#followParent();
  }

  disconnectedCallback() {
    this.#observer.disconnect();
  }

  #followParent() {
    if (this.isConnected) this.togglePopover(!this.parentElement?.matches('details:not([open])'));
  }
}

customElements.define('pop-up', PopUp);
