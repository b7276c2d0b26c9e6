// A node: its number, its pods as squares coloured by owner, and two bars.
import { h, icon, meter, setMeter, setProps, setText } from '../dom.js';
import { percent, plural, shortResource } from '../format.js';
import { PITCH, podSquares } from './pod-squares.js';

const [NAME_PX, WORD_PX] = [6.7, 5.4]; // of a letter of the name, and of the word before squares
const [SIGN_PX, GAP_PX] = [12, 10];
const NEARLY_FULL = 0.85; // as in dashboard/nodes/presenters/summary.py
const SIGNS = { cordon: 'cordon', down: 'warn' };

export const isNearlyFull = (tile) => Math.max(tile.cpu, tile.memory, tile.extra ?? 0) >= NEARLY_FULL;
const meterClass = (share) => (share > 1 ? 'm-no' : share >= NEARLY_FULL ? 'm-warn' : '');

export function nodeTile(tile, base) {
  const bars = [meter(0), meter(0)];
  const sign = h('span', { class: 'node-tile-sign' });
  const node = h(
    'a',
    { class: 'node-tile', href: `${base}nodes/${tile.name}/`, tabindex: '-1', 'data-node': tile.name },
    h('span', { class: 'node-tile-name' }, h('span', { class: 'clip' })),
    h('span', { class: 'node-tile-middle' }),
    h('span', { class: 'node-tile-bars' }, bars),
    sign,
  );
  Object.assign(node, { bars, sign });
  return node;
}

// `naming`: see tile-names.js.
export function patchTile(node, tile, { whole, letters }) {
  if (node.drawnTile === tile) return;
  node.drawnTile = tile;
  const state = stateOf(tile);
  setProps(node, { 'data-state': state, 'data-full': isNearlyFull(tile), title: title(tile) });
  const [name, middle] = node.children;
  setText(name.firstChild, whole ? tile.name : tile.short);
  node.sign.replaceChildren(SIGNS[state] ? icon(SIGNS[state]) : '');
  const why = whyOf(tile);
  const across = roomFor(why?.textContent, letters);
  const picture = across ? podSquares(tile.pods, across) : '';
  if (picture) setProps(picture, { 'data-beside': Boolean(why) });
  middle.replaceChildren(why ?? '', picture);
  const second = tile.extra ?? tile.memory;
  setMeter(node.bars[0], tile.cpu, meterClass(tile.cpu));
  setMeter(node.bars[1], second, meterClass(second));
}

function stateOf(tile) {
  if (tile.state === 'cordoned') return 'cordon';
  if (tile.state === 'not_ready') return 'down';
  return tile.cpu > 1 || tile.memory > 1 ? 'over' : null;
}

function whyOf(tile) {
  const stopping = tile.terminating && `${tile.terminating} stopping`;
  const condition = { cordoned: 'cordoned', not_ready: 'not ready' }[tile.state];
  const text = [condition, stopping].filter(Boolean).join(', ');
  return text ? h('span', { class: 'node-tile-why' }, text) : null;
}

// How many squares have room on a tile that holds so many letters; a word comes first.
function roomFor(word, letters) {
  const taken = word ? word.length * WORD_PX + GAP_PX : 0;
  const room = Math.floor((Math.max(7, letters) * NAME_PX + SIGN_PX - taken) / PITCH);
  return room < 2 ? 0 : room;
}

function title(tile) {
  const words = [`${tile.name}: cpu ${percent(tile.cpu)}, memory ${percent(tile.memory)}`];
  if (tile.extra !== null) words.push(`${shortResource(tile.extra_name)} ${percent(tile.extra)}`);
  words.push(plural(tile.pod_count, 'pod'));
  if (tile.terminating) words.push(`${tile.terminating} Terminating`);
  if (isNearlyFull(tile)) words.push(`at least ${percent(NEARLY_FULL)} requested`);
  if (tile.state !== 'ready') words.push(tile.state.replace('_', ' '));
  if (tile.taints.length) words.push(`taints ${tile.taints.join(', ')}`);
  return words.join(', ');
}
