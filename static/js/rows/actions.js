// @ts-check
// The menu that a node or a pod in a row opens. Its entries are the templates in board/_row_menus.html, which knows the user's permissions.
import { h } from '../dom.js';
import { splitKey } from '../format.js';
import { describePod } from './pod-bar.js';

/** @typedef {import('./types.js').BarPod} BarPod */

const MARGIN = 8; // px

/** Copy a template's entries, with these values in place of their capitals. @param {string} id @param {Record<string, string>} values */
export function copyEntries(id, values) {
  const template = /** @type {HTMLTemplateElement | null} */ (document.getElementById(id));
  const entries = [...(template?.content.children ?? [])].map((entry) => /** @type {HTMLElement} */ (document.importNode(entry, true)));
  for (const entry of entries) {
    const address = entry.getAttribute('href');
    if (address) entry.setAttribute('href', address.replace(/__([A-Z]+)__/g, (_, name) => encodeURIComponent(values[name])));
  }
  return entries;
}

export class RowMenu {
  root = h('div', { class: 'menu-list rows-menu', popover: 'auto', role: 'dialog', tabindex: -1 });
  /** @type {HTMLElement | undefined} */ cell;

  /** @param {HTMLElement} parent @param {(command: object) => void} sendCommand */
  constructor(parent, sendCommand) {
    this.sendCommand = sendCommand;
    parent.append(this.root);
    this.root.addEventListener('keydown', (/** @type {KeyboardEvent} */ event) => this.handleKey(event));
    this.root.addEventListener('click', (/** @type {Event} */ { target }) => target instanceof Element && target.closest('a, [data-command]') && this.close());
  }

  /** @param {HTMLElement} cell @param {import('./types.js').NodeRow} node @param {boolean} isCordoned */
  showNode(cell, { name, bar, facts, taints }, isCordoned) {
    const entries = copyEntries('node-menu', { NAME: name }).filter(({ dataset }) => dataset.command !== (isCordoned ? 'cordon' : 'uncordon'));
    for (const entry of entries) if (entry.dataset.command) entry.onclick = () => this.sendCommand({ command: entry.dataset.command, node: name });
    this.show(cell, name, [facts.join(' · '), bar.usage, ...taints], entries);
  }

  /** @param {HTMLElement} cell @param {BarPod} pod */
  showPod(cell, pod) {
    const [NAMESPACE, NAME] = splitKey(pod.key);
    this.show(cell, pod.key, [describePod(pod)], copyEntries('pod-menu', { NAMESPACE, NAME }), pod.owner);
  }

  /** @param {HTMLElement} cell @param {string} title @param {BarPod[]} pods @param {string[]} facts */
  showPods(cell, title, pods, facts = []) {
    if (pods.length === 1) return this.showPod(cell, pods[0]);
    const entries = pods.map((pod) => h('button', { type: 'button', 'data-owner': pod.owner, onclick: () => this.showPod(cell, pod) }, pod.key, ' ', h('small', {}, describePod(pod))));
    this.show(cell, title, pods.length ? facts : ['None.'], entries);
  }

  /** @param {HTMLElement} cell @param {string} title @param {string[]} facts @param {HTMLElement[]} entries */
  show(cell, title, facts, entries, owner = '') {
    const { root } = this;
    this.cell = cell;
    root.ariaLabel = title;
    root.dataset.owner = owner;
    root.replaceChildren(h('p', { class: 'menu-note' }, h('b', {}, title), facts.map((fact) => h('span', {}, fact))), ...entries);
    root.togglePopover(true);
    const { left, bottom } = cell.getBoundingClientRect();
    root.style.left = `${Math.max(MARGIN, Math.min(left, innerWidth - root.offsetWidth - MARGIN))}px`;
    root.style.top = `${Math.max(MARGIN, Math.min(bottom, innerHeight - root.offsetHeight - MARGIN))}px`;
    (entries[0] ?? root).focus();
  }

  close() {
    if (this.root.contains(document.activeElement)) this.cell?.focus();
    this.root.togglePopover(false);
  }

  /** @param {KeyboardEvent} event */
  handleKey(event) {
    const entries = [...this.root.querySelectorAll('a, button')];
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step) entries.at((entries.indexOf(document.activeElement) + step) % entries.length)?.focus();
    else if (event.key === 'Escape') this.close();
    else return;
    event.preventDefault();
    event.stopPropagation();
  }
}
