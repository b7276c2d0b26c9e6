// @ts-check
// The admin's status line, with Step and Run. A list is loaded again afterwards; a form keeps what was typed.
import { postCommand } from '../commands.js';
import { announce } from '../dom.js';
import { StatusView } from '../status-view.js';

const POLL_MS = 500;
const PRESSED = 'podium-status-pressed';
const RUN_TO_END = { until: 'done', steps_per_second: 0 };

class AdminStatusLine extends StatusView {
  query = new URLSearchParams();
  isActing = false;

  async start() {
    const pressed = sessionStorage.getItem(PRESSED);
    sessionStorage.removeItem(PRESSED);
    const since = document.querySelector(`[data-edits-of="${CSS.escape(this.dataset.cluster ?? '')}"]`)?.getAttribute(
      'data-since',
    );
    if (since) this.query.set('since', since);
    if (pressed) document.getElementById(pressed)?.focus();
    if (this.line.dataset.state === 'running') return this.followRun();
    if (since || !this.line.hasAttribute('data-complete')) await this.load(this.query);
    else this.completeForecast(this.query);
    this.ariaBusy = 'false';
    if (pressed) announce(this.readHead());
    return undefined;
  }

  /** @override @param {string} action */
  async act(action) {
    this.showRefusal('');
    if (action === 'dismiss' || (this.isActing && action !== 'pause')) return;
    const command = { command: action, ...(action === 'run' && RUN_TO_END) };
    this.isActing = true;
    const answer = await postCommand(this.dataset.cluster, command);
    if (answer.has_stepped === false) this.query.set('ended', '1');
    if (!answer.ok) this.showRefusal(answer.error);
    else if (action !== 'pause') await this.followRun();
    this.isActing = false;
  }

  async followRun() {
    await this.load(this.query);
    while (this.line.dataset.state === 'running') {
      await new Promise((resolve) => setTimeout(resolve, POLL_MS));
      await this.load(this.query);
    }
    const isListed = document.querySelector('#changelist-form') && !document.querySelector('.action-select:checked');
    if (!isListed || this.query.has('ended')) return announce(this.readHead());
    sessionStorage.setItem(PRESSED, document.activeElement?.id ?? '');
    this.ariaBusy = 'true';
    return location.replace(location.pathname + location.search);
  }
}

customElements.define('status-line', AdminStatusLine);
/** @type {AdminStatusLine | null} */ (document.querySelector('status-line'))?.start();
