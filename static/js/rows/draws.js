// @ts-check
// The tie-break below the rows: a card for each tied node, with its draw, and the chosen node.
import { h, icon, sentence } from '../dom.js';
import { count } from '../format.js';
import { buildOrdinal } from './cells.js';
import { WINNER, describeTieBreak, getDrawKey } from './parts.js';

/** @typedef {import('./parts.js').View} View */
/** @typedef {import('./parts.js').TiedNode} TiedNode */

const MOST_CARDS = 3; // of more tied nodes, only the winning draw is shown
const MOST_SLOTS = 4; // of more outcomes, those that keep the leader share one slot

/** @param {View} view @param {Set<string>} parts those that have appeared */
export function buildTieBreak({ tie, tie_break: tieBreak, winner }, parts) {
  if (!tie || !tieBreak) return [];
  const [isWalk, isDecided] = [tieBreak.draws_at_each_tie, parts.has(WINNER)];
  const about = describeTieBreak(tieBreak, tie.count);
  if (tie.count > MOST_CARDS) return isDecided ? [h('p', {}, h('b', {}, 'Tie-break'), ` ${about} `, sentence(describeWinningDraw(tieBreak, winner, tie.count)))] : [];
  const cards = tieBreak.nodes.map((tied) => {
    const isChosen = tied.node === winner && isDecided;
    const head = h('p', {}, buildOrdinal(tied.ordinal, isChosen), ' ', h('b', { class: 'mono clip', title: tied.node }, tied.node), ' ', buildChance(isWalk ? tied.ordinal : tie.count));
    const result = isWalk ? buildDraw(tied, parts.has(getDrawKey(tied))) : h('p', { class: 'rows-slots' }, buildSlot(isChosen ? 'drawn' : isDecided ? 'not drawn' : '', isChosen, true));
    return h('li', { class: 'rows-card', 'data-state': isChosen && 'win' }, head, result);
  });
  const chosen = h('li', { class: 'rows-chosen', 'data-state': isDecided && 'win' }, isDecided ? [h('b', { class: 'mono clip', title: winner }, winner), ' chosen'] : '…');
  return [h('p', {}, h('b', {}, 'Tie-break'), ' ', h('small', {}, about)), h('ol', { class: 'rows-cards', 'data-walk': isWalk }, cards, chosen)];
}

/** @param {import('./parts.js').TieBreak} tieBreak @param {string} winner @param {number} tied */
function describeWinningDraw({ nodes, draws_at_each_tie: isWalk }, winner, tied) {
  const ordinal = nodes.find(({ node }) => node === winner)?.ordinal ?? 1;
  if (!isWalk) return `It drew number ${count(ordinal)}, \`${winner}\`.`;
  const lead = ordinal > 1 ? `was the last to take it: \`rand.Intn(${ordinal}) = 0\`` : 'kept it in every draw';
  return `Number ${count(ordinal)} of ${count(tied)}, \`${winner}\`, ${lead}.`;
}

/** @param {number} outcomes */
const buildChance = (outcomes) => h('span', { class: 'rows-chance' }, 'chance ', h('b', {}, `1/${count(outcomes)}`));

/** @param {string} text @param {boolean} isHit @param {boolean} isRandom */
const buildSlot = (text, isHit, isRandom) => h('span', { 'data-hit': isHit }, isHit && isRandom && icon('dice'), text);

/** The possible outcomes of one draw, and the actual one. @param {TiedNode} tied @param {boolean} isDrawn */
function buildDraw({ ordinal, value, leader }, isDrawn) {
  const buildSlots = (/** @type {Node[]} */ slots) => h('p', { class: 'rows-slots', 'aria-hidden': 'true' }, slots);
  if (value === null) return [buildSlots([buildSlot('lead', isDrawn, false)]), h('p', { class: 'rows-draw' }, 'first with the top total')];
  const texts = ordinal <= MOST_SLOTS ? ['replace', ...Array(ordinal - 1).fill('keep')] : ['replace', `keep × ${count(ordinal - 1)}`];
  const slots = texts.map((text, at) => buildSlot(text, isDrawn && at === Math.min(value, texts.length - 1), true));
  const result = isDrawn && h('span', {}, value ? [h('span', { class: 'clip', title: leader }, leader), ' stays'] : 'takes the lead');
  return [buildSlots(slots), h('p', { class: 'rows-draw' }, h('span', { class: 'mono' }, `rand.Intn(${ordinal})${isDrawn ? ` = ${value}` : ''}`), ' ', result)];
}
