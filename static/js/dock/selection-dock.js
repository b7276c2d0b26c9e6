// @ts-check
// The dock: what is selected on the board, and what can be done with it.
import { setText } from '../dom.js';

class SelectionDock extends HTMLElement {
  /** @param {{ui: {selected?: string}}} state */
  update({ ui: { selected = '' } }) {
    this.hidden = !selected;
    setText(this, selected);
  }
}

customElements.define('selection-dock', SelectionDock);
