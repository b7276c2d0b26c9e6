// The message as an engineer sees it in kubectl describe, to select and copy.
import { h, icon, announce } from '../dom.js';

const COUNTED = 'A node can have several reasons, so the counts may exceed the number of nodes.';

class SchedulerMessage extends HTMLElement {
  update(state) {
    const { cycle } = state;
    if (cycle === this.drawn) return;
    this.drawn = cycle;
    if (!cycle) return;
    if (!cycle.message) {
      this.replaceChildren(h('p', { class: 'soft' }, cycle.whole ? `No message yet after ${cycle.phase}.` : 'No message yet: the cycle is in progress.'));
      return;
    }
    const ok = cycle.outcome === 'bound';
    const line = `${ok ? 'Normal ' : 'Warning'}  ${(ok ? 'Scheduled' : 'FailedScheduling').padEnd(16)}  default-scheduler  ${cycle.message}`;
    const copy = h(
      'button',
      {
        class: 'button button-quiet button-icon',
        type: 'button',
        'aria-label': 'Copy the message',
        onclick: async () => {
          await navigator.clipboard.writeText(cycle.message);
          announce('Message copied');
          copy.replaceChildren(icon('tick'));
        },
      },
      icon('copy'),
    );
    this.replaceChildren(
      h(
        'div',
        { class: 'message', 'data-kind': ok ? 'ok' : null },
        h('pre', {}, line),
        copy,
        ok || cycle.outcome === 'error' // a plugin's own words are not kube-scheduler's
          ? ''
          : h('footer', {}, `Simulated, in the format of kube-scheduler.${cycle.refusals.length > 1 ? ` ${COUNTED}` : ''}`),
      ),
    );
  }
}

customElements.define('scheduler-message', SchedulerMessage);
