// @ts-check
// The arithmetic of one cell of the rows: a score from Map to Weight, a total's parts, or a node's filters.
import { h, redraw, sentence, worded } from '../dom.js';
import { count } from '../format.js';
import { filterSteps } from './filter-steps.js';
import { ledger } from './step-ledger.js';

/** @typedef {Record<string, any>} Explained `ExplainedCell` or `ExplainedNode` of dashboard/cycles/schemas.py, as far as it has loaded */
/** @typedef {ReturnType<typeof import('../total.js').totalOf>} Total */

/** @param {number} value */
const formatSigned = (value) => String(value).replace('-', '−');

export class ExplainCard extends HTMLElement {
  /** @type {(plugin?: string) => void} shows another score of the node, or its total */
  open = () => {};

  /** @param {{explained: Explained}} state */
  update({ explained }) {
    const { node, algorithm, title = algorithm, total } = explained;
    const subject = total ? 'Total' : title ?? 'Filter';
    const head = h(
      'div',
      { class: 'explain-head' },
      h('h3', {}, h('b', {}, worded(subject)), ` on ${node}`),
      h('small', {}, describeSubject(explained)),
    );
    redraw(this, head, total ? buildTotal(total, this.open) : buildBody(explained, this.open));
  }
}

/** @param {Explained} explained */
function describeSubject({ algorithm, about, total, verdict }) {
  if (total) return describeRank(total);
  if (verdict === 'not_reached') {
    return 'The cycle did not examine this node. This is what the filters would have said.';
  }
  return [algorithm, ...sentence(about ? `. ${about}` : '')];
}

/** @param {Total} total */
function describeRank({ rank, behind, tied, isPreview }) {
  const lead = tied ? 'tied for the highest' : 'the highest';
  return `Rank ${rank}${isPreview ? ' with the unsaved weights' : ''}, ${
    behind ? `${count(behind)} below the highest` : lead
  }`;
}

/** @param {Total} total @param {ExplainCard['open']} open */
function buildTotal({ total, parts }, open) {
  const terms = parts.map(({ name, title, weight, normalized, weighted }) =>
    h(
      'button',
      { class: 'explain-part', type: 'button', title: `Explain ${name}`, onclick: () => open(name) },
      h('span', {}, title),
      ' ',
      h('span', { class: 'mono' }, `${normalized} × ${weight} = `, h('b', {}, weighted)),
    )
  );
  return h('div', { class: 'explain-terms' }, terms, h('p', { class: 'total-figure' }, count(total)));
}

/** @param {Explained} cell @param {ExplainCard['open']} open */
function buildBody(cell, open) {
  if (cell.verdict) return filterSteps(cell.filters);
  if (cell.error) return h('p', { class: 'no', role: 'alert' }, cell.error);
  if (!cell.steps) return h('div', { class: 'skeleton skeleton-60' });
  const [low, high] = [cell.raw_min, cell.raw_max].map(formatSigned);
  const range = low === high ? `${low} on every scored node` : `${low} to ${high} across nodes`;
  const parts = [
    buildPart(cell.is_function ? 'Function' : 'Map', range, cell.steps.length ? cell.steps : formatSigned(cell.raw)),
  ];
  if (cell.normalized === null) return h('div', { class: 'explain-parts' }, parts);
  if (cell.normalizes ?? cell.reduce.length > 1) parts.push(buildPart('Reduce', `to 0–${cell.max_score}`, cell.reduce));
  else if (!cell.is_function) parts.push(buildPart('Reduce', '', 'None: the raw score is final.', true));
  const weight = buildPart(
    'Weight',
    '',
    h('span', { class: 'mono' }, `${cell.normalized} × ${cell.weight} = `, h('b', {}, cell.normalized * cell.weight)),
  );
  if (cell.hasTotal) weight.append(h('button', { class: 'rows-link', type: 'button', onclick: () => open() }, 'Total'));
  return h('div', { class: 'explain-parts' }, parts, weight);
}

/** @param {string} name @param {string} note @param {object[] | string | Node} content steps, or what stands in their place */
function buildPart(name, note, content, isIdle = false) {
  const body = Array.isArray(content) ? ledger(`${name}, step by step`, content) : h('p', {}, content);
  return h(
    'div',
    { class: 'explain-part', 'data-idle': isIdle },
    h('div', {}, h('h4', {}, name), ' ', h('small', {}, note)),
    body,
  );
}

customElements.define('explain-card', ExplainCard);
