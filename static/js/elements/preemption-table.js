// Preemption: which nodes could be had, who would have to leave them, and the rule that chose.
import { h, sentence } from '../dom.js';
import { count, plural } from '../format.js';
import { candidateHead, candidateRows } from './preemption-rows.js';

class PreemptionTable extends HTMLElement {
  start(store, { base }) {
    this.base = base;
  }

  update({ cycle }) {
    if (cycle === this.drawn) return;
    this.drawn = cycle;
    const tried = cycle?.preemption;
    this.closest('section').hidden = !tried;
    if (!tried) return this.replaceChildren();
    const rows = candidateRows(tried, this.base, cycle);
    this.replaceChildren(
      h('p', { class: 'preemption-says' }, this.says(tried)),
      rows.length ? wrapped('Candidates', candidateHead(tried), rows, ' candidates') : '',
      tried.rejected.length ? this.rejected(tried) : '',
    );
  }

  says(tried) {
    if (tried.ineligible) return ['This pod cannot preempt: ', h('b', {}, tried.ineligible)];
    if (!tried.potential) return 'Preemption cannot resolve the rejection on any node.';
    if (!tried.nominated) {
      return `Preemption was evaluated on ${plural(tried.potential, 'node')} and would not help.`;
    }
    const [best] = tried.candidates;
    return [
      `${plural(best.victim_count, 'pod')} of lower priority must be evicted from `,
      h('a', { class: 'mono', href: `${this.base}nodes/${tried.nominated}/` }, tried.nominated),
      ...sentence(`. ${tried.reason}`),
      tried.not_tried ? ` ${plural(tried.not_tried, 'more node was', 'more nodes were')} not evaluated: enough candidates were found.` : '',
    ];
  }

  rejected(tried) {
    const named = tried.rejected.some((one) => one.plugin); // no plugin says that there is nobody to evict
    const head = h(
      'tr',
      {},
      h('th', { class: 'n narrow', scope: 'col' }, 'nodes'),
      h('th', { scope: 'col' }, 'rejected even with all lower-priority pods removed'),
      named ? h('th', { class: 'hide-s', scope: 'col' }, 'plugin') : '',
    );
    const rows = tried.rejected.map((one) => {
      const more = one.count - one.nodes.length;
      const names = one.nodes.flatMap((name, at) => [
        at ? ', ' : '',
        h('a', { href: `${this.base}nodes/${name}/` }, name),
      ]);
      return h(
        'tr',
        {},
        h('td', { class: 'n strong' }, count(one.count)),
        h(
          'td',
          {},
          one.reason,
          h('div', { class: 'dim mono refusal-nodes' }, names, more > 0 ? [' ', h('span', { class: 'nowrap' }, `and ${count(more)} more`)] : ''),
        ),
        named ? h('td', { class: 'nowrap dim hide-s' }, one.plugin) : '',
      );
    });
    return wrapped('Nodes where preemption does not help', head, rows);
  }
}

const wrapped = (label, head, rows, looks = '') =>
  h(
    'div',
    { class: 'data-table-wrap', tabindex: '0', role: 'region', 'aria-label': `Table: ${label}` },
    h('table', { class: `data-table${looks}`, 'aria-label': label }, h('thead', {}, head), h('tbody', {}, rows)),
  );

customElements.define('preemption-table', PreemptionTable);
