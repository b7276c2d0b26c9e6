// Every refused node with all that speaks against it. Read page by page, once it is in view.
import { announce, h, icon, sentence } from '../dom.js';
import { count, plural } from '../format.js';
import { sendRequest } from '../http.js';
import { then } from '../past.js';
import { filterSteps } from './filter-steps.js';
import { chevron } from './step-ledger.js';

const PAUSE_MS = 250;
const PAGE = 100;

// The page of the cycle, its refused nodes narrowed to a filter or a reason.
const refusedBy = (base, cycle, word) => `${base}cycles/${cycle.number}/?${new URLSearchParams({ refused: word })}#refused-nodes`;

class RefusedNodes extends HTMLElement {
  connectedCallback() {
    this.base = document.documentElement.dataset.base;
    this.box = h('input', { class: 'input', type: 'search', placeholder: 'node, zone, reason', 'aria-label': 'Filter rejected nodes', oninput: () => this.typed() });
    this.says = h('p', { class: 'dim refused-says' });
    this.preemption = h('p', { hidden: true });
    this.reasons = h('div', { class: 'row row-wrap refused-reasons' });
    this.body = h('tbody');
    this.next = h('button', { class: 'button', type: 'button', hidden: true, onclick: () => this.load(this.body.querySelectorAll('[data-node]').length) }, 'Show more');
    const heads = ['node', 'zone', 'filter', 'reason', 'distance'].map((text) => h('th', { scope: 'col', class: text === 'node' ? 'stick' : null }, text));
    this.replaceChildren(
      this.preemption,
      h('div', { class: 'refused-head' }, h('div', { class: 'filter' }, icon('search'), this.box), this.says, this.reasons),
      h('div', { class: 'data-table-wrap', tabindex: '0', role: 'region', 'aria-label': 'Table of rejected nodes' }, h('table', { class: 'data-table' }, h('thead', {}, h('tr', {}, heads)), this.body)),
      h('div', { class: 'refused-next' }, this.next),
    );
    this.address = this.dataset.base; // of a pod's attempt
    const query = new URLSearchParams(location.search);
    this.box.value = query.get('refused') ?? query.get('reason') ?? (this.address && query.get('q')) ?? '';
    this.first = Boolean(query.get('refused')); // by what came first, as the counts are that lead here
    this.listening = new AbortController();
    document.addEventListener('click', (event) => this.narrow(event), { signal: this.listening.signal });
    this.watch = new IntersectionObserver((seen) => seen.some((one) => one.isIntersecting) && this.begin());
    this.watch.observe(this);
    addEventListener('beforeprint', () => this.begin(), { signal: this.listening.signal });
  }

  disconnectedCallback() {
    this.listening.abort();
    this.watch.disconnect();
  }

  update({ cycle }) {
    const key = `${cycle.number} ${cycle.popped_seq} ${cycle.phase} ${cycle.finished_seq}`;
    if (key === this.drawn) return;
    this.drawn = key;
    this.address = `${this.base}cycles/${cycle.number}/`;
    this.closest('section').hidden = !cycle.refusals.length;
    const buildChip = ({ reason, summary, count: nodes }) =>
      h('a', { class: 'chip chip-refuse', href: refusedBy(this.base, cycle, reason), title: reason }, icon('cross'), h('span', {}, `${count(nodes)} ${summary}`));
    this.reasons.replaceChildren(...cycle.refusals.map(buildChip));
    if (this.begun) this.load(0);
  }

  begin() {
    if (this.begun || !this.address) return;
    this.begun = true;
    this.watch.disconnect();
    this.load(0);
  }

  locate(file) {
    return this.dataset.base ? then(this.address + file) : this.address + file;
  }

  typed() {
    this.first = false;
    this.later();
  }

  later() {
    clearTimeout(this.timer);
    this.timer = setTimeout(() => this.load(0), PAUSE_MS);
  }

  // A link on this page to the nodes of one filter or reason: narrowed here, without a way to the server and back.
  narrow(event) {
    const link = event.target.closest?.('a[href*="refused="], a[href*="reason="]');
    if (!link || event.ctrlKey || event.metaKey || event.shiftKey) return;
    const url = new URL(link.href);
    if (url.pathname !== location.pathname || link.closest('nav')) return;
    event.preventDefault();
    this.box.value = url.searchParams.get('refused') ?? url.searchParams.get('reason');
    this.first = url.searchParams.has('refused');
    history.replaceState(null, '', url);
    this.begun = true;
    this.watch.disconnect();
    this.load(0);
    this.closest('section').scrollIntoView({ block: 'start' });
    this.box.focus({ preventScroll: true });
  }

  async load(offset) {
    const first = !this.question;
    const asked = (this.question = { offset });
    const query = new URLSearchParams({ verdict: 'refused', q: this.box.value, offset, limit: PAGE, ...(this.first && { first: 1 }) });
    const found = await sendRequest(this.locate(`nodes.json?${query}`))
      .then((answer) => (answer.ok ? answer.json() : null))
      .catch(() => null);
    if (asked !== this.question) return;
    if (!found) return this.says.replaceChildren('The rejected nodes could not be loaded.');
    this.preemption.hidden = !found.preemption;
    this.preemption.replaceChildren(...sentence(found.preemption ?? ''));
    const rows = found.nodes.map((node) => this.line(node));
    if (offset) this.body.append(...rows);
    else this.body.replaceChildren(...rows);
    this.next.hidden = this.body.querySelectorAll('[data-node]').length >= found.count;
    const text = `${plural(found.count, 'node')}, ${plural(found.reason_count, 'reason')}${found.reason_count > found.count ? ': a node may have several' : ''}.${this.first ? ' Only the first failing plugin is reported for each node.' : ''}`;
    this.says.replaceChildren(text);
    if (!first) announce(text);
  }

  line({ node, zone, failures, instance_type: type, preemption }) {
    const each = (text, title = () => null, note = '') => h('td', {}, failures.map((one) => h('div', { class: 'refused-line', title: title(one) }, text(one))), note);
    const missing = (one) => one.missing.join('; ');
    const open = h('button', { class: 'button button-quiet button-icon', type: 'button', 'aria-expanded': 'false', 'aria-label': `Filter details for ${node}`, onclick: () => this.unfold(node, open) }, chevron());
    return h(
      'tr',
      { 'data-node': node },
      h('td', { class: 'name stick' }, open, h('a', { href: `${this.base}nodes/${encodeURIComponent(node)}/` }, node)),
      h('td', { class: 'dim nowrap' }, [zone, type].filter(Boolean).join(' · ')),
      each((one) => h('span', { class: 'dim' }, one.predicate ?? one.plugin)),
      each((one) => one.reasons.join(', '), undefined, preemption && h('div', { class: 'dim' }, preemption)),
      each(missing, (one) => missing(one) || null),
    );
  }

  // The steps behind each verdict, in a row of their own below the node.
  async unfold(node, open) {
    const row = open.closest('tr');
    const shown = open.getAttribute('aria-expanded') === 'true';
    open.setAttribute('aria-expanded', String(!shown));
    if (shown) return row.nextElementSibling.remove();
    const cell = h('td', { colspan: 5 }, h('div', { class: 'skeleton skeleton-60' }));
    row.after(h('tr', { class: 'data-table-sub' }, cell));
    const found = await sendRequest(this.locate(`explain.json?${new URLSearchParams({ node })}`))
      .then((answer) => (answer.ok ? answer.json() : null))
      .catch(() => null);
    cell.replaceChildren(found ? filterSteps(found.filters) : 'The details could not be loaded.');
  }
}

customElements.define('refused-nodes', RefusedNodes);
