// @ts-check
// The list of edits with their switches, or their count on a page without the timeline. See templates/board/edits/.
import { announce } from '../../dom.js';
import { revealEntry } from '../foot-scroll.js';
import { sendRequest } from '../../http.js';
import { fill, isPlaying } from '../../swap.js';
import { parseHtml } from '../picture/server-html.js';

const NO_ANSWER = { ok: false, error: 'The server did not respond. The edit may not have been switched.' };
const FORBIDDEN = { ok: false, error: 'You lack the permissions that this edit needs.' };

class EditList extends HTMLElement {
  /** @type {any} */ store = null;
  /** @type {any} */ stepper = null;
  /** @type {string | undefined} */ html;
  /** The id of the switch whose run is being played. */ switching = '';

  /** @param {import('../../store.js').Store} store @param {{stepper: import('../../stepper.js').Stepper}} room */
  start(store, { stepper }) {
    Object.assign(this, { store, stepper, html: this.innerHTML });
    this.addEventListener('click', (event) => this.handleClick(event));
    this.querySelector('ol')?.scrollTo({ top: Number.MAX_SAFE_INTEGER });
  }

  /** The first frame's list came with the page. @param {any} state */
  update(state) {
    this.toggleAttribute('data-playing', isPlaying(state));
    if (state.edits !== undefined && state.edits !== this.html) this.replaceList(state.edits);
    for (const entry of this.querySelectorAll('.edit-entry')) {
      entry.ariaCurrent = entry.getAttribute('data-edit') === state.ui.selected ? 'true' : null;
    }
    for (const button of this.querySelectorAll('.edit-switch')) {
      button.ariaBusy = button.id === this.switching ? 'true' : null;
    }
  }

  /** Keep the list's place, unless it has a new entry. @param {string} html */
  replaceList(html) {
    const known = new Set([...this.querySelectorAll('.edit-item')].map(({ id }) => id));
    const { scrollTop = 0, scrollHeight = 0, clientHeight = 0 } = this.querySelector('ol') ?? {};
    const isAtEnd = scrollTop + clientHeight >= scrollHeight - 1;
    this.html = html;
    fill(this, parseHtml(html));
    const list = this.querySelector('ol');
    list?.scrollTo({ top: isAtEnd ? list.scrollHeight : scrollTop });
    const added = [...this.querySelectorAll('.edit-item')].findLast(({ id }) => !known.has(id));
    revealEntry(added);
  }

  /** On other pages than the board, an entry is a link to it. @param {MouseEvent} event */
  handleClick(event) {
    const target = /** @type {Element} */ (event.target).closest('.edit-switch, .edit-entry');
    if (target instanceof HTMLButtonElement) return void this.switchEdit(target);
    if (!target || !this.store.state.zones || event.ctrlKey || event.metaKey) return;
    event.preventDefault();
    this.store.dispatch({ type: 'ui', ui: { selected: target.ariaCurrent ? '' : target.getAttribute('data-edit') } });
  }

  /** Switch an edit, and show the latest state. The page stays usable meanwhile. @param {HTMLButtonElement} button */
  async switchEdit(button) {
    if (this.switching) return;
    this.switching = button.id;
    const body = new FormData(/** @type {HTMLFormElement} */ (button.form));
    body.set('on', String(button.ariaChecked !== 'true'));
    await this.stepper.pause();
    this.store.dispatch({ type: 'command', command: { pending: 'switch', error: '' } });
    const response = await sendRequest(button.formAction, { method: 'POST', body }).catch(() => null);
    const answer = response?.status === 403 ? FORBIDDEN : await response?.json().catch(() => null) ?? NO_ANSWER;
    this.switching = '';
    this.store.dispatch({ type: 'command', command: { pending: '', error: answer.error ?? '', seq: answer.seq ?? 0 } });
    if (!answer.ok) return;
    announce(answer.message);
    if (this.store.state.past) this.stepper.goTo(null);
  }
}

customElements.define('edit-list', EditList);
