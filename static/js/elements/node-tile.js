// A node: its number, its pods as squares coloured by owner, two bars, and what the cycle says of it.
import { h, icon, meter, setMeter, setProps, setText } from '../dom.js';
import { percent, plural, shortResource } from '../format.js';
import { PITCH, podSquares } from './pod-squares.js';

const [NAME_PX, WORD_PX] = [6.7, 5.4]; // of a letter of the name, and of the word before squares
const [SIGN_PX, GAP_PX] = [12, 10];
const NEARLY_FULL = 0.85; // as in dashboard/nodes/presenters/summary.py
const SIGNS = { lead: 'star', tie: 'star', preempt: 'bolt', out: 'cross', cordon: 'cordon', down: 'warn' };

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

export const createLandingLabel = ({ state, names }) =>
  h('span', { class: 'node-landing', 'data-state': state }, state === 'lead' ? `+ ${names[0]}` : names.length > 1 ? `${names.length} evicted: ${names.join(', ')}` : `${names[0]} evicted`);

// `naming`: see tile-names.js. `landing`: see landing.js, if it is on this node.
export function patchTile(node, tile, { whole, letters }, landing = null) {
  if (node.drawnTile === tile && node.drawnLanding === landing?.title) return;
  if (node.drawnLanding !== landing?.title) {
    node.sign.nextSibling?.remove();
    if (landing) node.append(createLandingLabel(landing));
  }
  [node.drawnTile, node.drawnLanding] = [tile, landing?.title];
  const state = landing?.state ?? stateOf(tile);
  setProps(node, { 'data-state': state, 'data-full': isNearlyFull(tile), title: landing ? `${title(tile)}; ${landing.title}` : title(tile) });
  const [name, middle] = node.children;
  setText(name.firstChild, whole ? tile.name : tile.short);
  node.sign.replaceChildren(SIGNS[state] ? icon(SIGNS[state]) : '');
  const why = whyOf(tile, state);
  const across = roomFor(why?.textContent, letters);
  const picture = across ? podSquares(tile.pods, across) : '';
  if (picture) setProps(picture, { 'data-beside': Boolean(why) });
  middle.replaceChildren(why ?? '', picture);
  const second = tile.extra ?? tile.memory;
  setMeter(node.bars[0], tile.cpu, meterClass(tile.cpu));
  setMeter(node.bars[1], second, meterClass(second));
}

function stateOf(tile) {
  if (tile.lead) return 'lead';
  if (tile.tie) return 'tie';
  if (tile.state === 'cordoned') return 'cordon';
  if (tile.state === 'not_ready') return 'down';
  if (tile.verdict) return 'out';
  return tile.cpu > 1 || tile.memory > 1 ? 'over' : null;
}

function whyOf(tile, state) {
  const stopping = tile.terminating && `${tile.terminating} stopping`;
  const condition = { cordoned: 'cordoned', not_ready: 'not ready' }[tile.state];
  const text = [state === 'out' ? tile.verdict : condition, stopping].filter(Boolean).join(', ');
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
  if (tile.verdict === '') words.push('feasible');
  if (tile.verdict) words.push(`rejected: ${tile.full ?? tile.verdict}`);
  if (tile.taints.length) words.push(`taints ${tile.taints.join(', ')}`);
  return words.join(', ');
}
