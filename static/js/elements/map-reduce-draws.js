// @ts-check
// The tie-break of the map and reduce view: a card for each tied node, with its draw, and the chosen node.
import { h, icon, sentence } from '../dom.js';
import { count, plural } from '../format.js';
import { TOTALS, WINNER, describeSelection, describeTieBreak, getDrawKey } from '../map-reduce-view.js';

/** @typedef {import('../map-reduce-view.js').View} View */
/** @typedef {import('../map-reduce-view.js').TiedNode} TiedNode */

const MOST_SLOTS = 4; // of more outcomes, those that keep the leader share one slot

/** @param {View} view @param {Set<string>} parts those that have appeared @param {boolean} isSelecting whether the draws are due */
export function buildSelection(view, parts, isSelecting) {
  const { tie, tie_break: tieBreak, winner } = view;
  if (!parts.has(TOTALS) || !isSelecting || !tie || !tieBreak) {
    const text = parts.has(TOTALS) ? sentence(describeSelection({ ...view, winner: parts.has(WINNER) ? winner : '' })) : 'Waits for the totals.';
    return [h('p', {}, h('b', {}, 'Select')), h('p', { class: 'soft' }, text)];
  }
  const isWalk = tieBreak.draws_at_each_tie;
  const cards = tieBreak.nodes.flatMap((tied, at) => {
    const left = tied.ordinal - (tieBreak.nodes[at - 1]?.ordinal ?? 0) - 1;
    const isDrawn = parts.has(isWalk ? getDrawKey(tied) : WINNER);
    const isChosen = tied.node === winner && parts.has(WINNER);
    const head = h('p', {}, h('span', { class: 'mr-ordinal' }, tied.ordinal), ' ', h('b', { class: 'mono clip', title: tied.node }, tied.node), ' ', buildChance(isWalk ? tied.ordinal : tie.count));
    return [
      left > 0 && h('li', { class: 'mr-more' }, plural(left, isWalk ? 'more draw' : 'more node')),
      h('li', { class: 'mr-draw', 'data-state': isChosen && 'win' }, head, isWalk ? buildDraw(tied, isDrawn) : h('p', { class: 'mr-slots' }, buildSlot(isChosen ? 'drawn' : isDrawn ? 'not drawn' : '', isChosen, true))),
    ];
  });
  const chosen = h('li', { class: 'mr-chosen', 'data-state': parts.has(WINNER) && 'win' }, parts.has(WINNER) ? [h('b', { class: 'mono clip', title: winner }, winner), ' chosen'] : '…');
  return [h('p', {}, h('b', {}, 'Tie-break'), ' ', h('small', {}, describeTieBreak(tieBreak, tie.count))), h('ol', { class: 'mr-draws', 'data-walk': isWalk }, cards, chosen)];
}

/** @param {number} outcomes */
const buildChance = (outcomes) => h('span', { class: 'mr-chance' }, 'chance ', h('b', {}, `1/${count(outcomes)}`));

/** @param {string} text @param {boolean} isHit @param {boolean} isRandom */
const buildSlot = (text, isHit, isRandom) => h('span', { 'data-hit': isHit }, isHit && isRandom && icon('dice'), text);

/** The possible outcomes of one draw, and the actual one. @param {TiedNode} tied @param {boolean} isDrawn */
function buildDraw({ ordinal, value, leader }, isDrawn) {
  const buildSlots = (/** @type {Node[]} */ slots) => h('p', { class: 'mr-slots', 'aria-hidden': 'true' }, slots);
  if (value === null) return [buildSlots([buildSlot('lead', isDrawn, false)]), h('p', { class: 'mr-outcome' }, 'first with the top total')];
  const texts = ordinal <= MOST_SLOTS ? ['replace', ...Array(ordinal - 1).fill('keep')] : ['replace', `keep × ${count(ordinal - 1)}`];
  const slots = texts.map((text, at) => buildSlot(text, isDrawn && at === Math.min(value, texts.length - 1), true));
  const result = isDrawn && h('span', {}, h('span', { class: 'clip', title: leader }, leader), ' ', h('b', {}, value ? 'kept' : 'replaced'));
  return [buildSlots(slots), h('p', { class: 'mr-outcome' }, h('span', { class: 'mono' }, `rand.Intn(${ordinal})${isDrawn ? ` = ${value}` : ''}`), ' ', result)];
}
