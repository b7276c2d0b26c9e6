// @ts-check
// The top bar's list of edits. See templates/board/edits/.
import { parseHtml } from '../picture/server-html.js';
import { fill, isPlaying } from '../../swap.js';

class EditMenu extends HTMLElement {
  /** @type {string | undefined} */ html;

  start() {
    this.html = this.innerHTML;
  }

  /** The first frame's menu came with the page. @param {any} state */
  update(state) {
    const { edits } = state;
    this.toggleAttribute('data-playing', isPlaying(state));
    if (edits === undefined || edits === this.html) return;
    this.html = edits;
    fill(this, parseHtml(edits));
  }
}

customElements.define('edit-menu', EditMenu);
