// Why something was refused, or why a run stopped: a line of its own, until it is closed or something else
// is done.
import { LOG_IN } from '../commands.js';
import { announce, h, icon, setProps, setText } from '../dom.js';
import { close, forget, wasTold } from '../run-told.js';
import { ROOT } from '../site.js';

const loginLink = () =>
  h('a', { href: `${ROOT}login/?next=${encodeURIComponent(location.pathname + location.search)}` }, LOG_IN);

class RunNote extends HTMLElement {
  start(store, { base }) {
    Object.assign(this, { store, base });
    document.addEventListener('submit', () => forget(base)); // a run asked for by a form may end alike
    this.sign = h('span');
    this.text = h('p');
    const look = { class: 'button button-quiet button-icon', type: 'button', 'aria-label': 'Close this note', title: 'Close', onclick: () => this.close() };
    this.line = h('div', { class: 'run-note', role: 'note' }, this.sign, this.text, h('button', look, icon('cross')));
    this.replaceChildren(this.line);
    this.hidden = true;
  }

  update(state) {
    const { cluster, command } = state;
    const key = [cluster.wanted, cluster.wanted_reason, command.pending, command.error, command.closed, state.past].join('|');
    if (key === this.drawn) return;
    this.drawn = key;
    const kind = command.error ? 'no' : 'stop';
    this.say(command.error || this.stopped(state), kind);
  }

  // Why a run stopped is said once: not again on every page that is opened later, and not in the past.
  stopped({ cluster, command, past }) {
    const running = cluster.wanted === 'running';
    if (running || command.pending === 'run') forget(this.base);
    if (running || past || !cluster.wanted_reason) return '';
    return wasTold(this.base, cluster.wanted_reason) ? '' : cluster.wanted_reason;
  }

  // `kind`: no, or stop, which on a phone stands in the page instead of over it.
  say(text, kind) {
    this.hidden = !text;
    const known = text === this.said;
    this.said = text;
    if (!text || known) return;
    setProps(this.line, { 'data-kind': kind });
    this.sign.replaceChildren(icon(kind === 'no' ? 'warn' : 'info'));
    if (text === LOG_IN) this.text.replaceChildren(loginLink());
    else setText(this.text, text);
    if (this.checkVisibility()) announce(text);
  }

  close() {
    close();
    this.store.dispatch({ type: 'command', command: { error: '', closed: (this.store.state.command.closed ?? 0) + 1 } });
    document.getElementById('page').focus({ preventScroll: true });
  }
}

customElements.define('run-note', RunNote);
