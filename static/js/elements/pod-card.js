// One waiting pod: who on the first line, why on the second. Made once, then only what changed is set.
import { h, icon, meter, setMeter, setProps, setText } from '../dom.js';
import { morph } from '../morph.js';
import { age, count, splitKey } from '../format.js';
import { backoffOf } from '../waiting.js';

const LONG_NAME = 17; // letters that fit beside the figures

// Empty, until `patchCard` says whose it is.
export function podCard(base) {
  const parts = {
    rank: h('span', { class: 'pod-card-rank' }),
    name: h('span', { class: 'pod-card-name' }, h('i'), h('b')),
    priority: h('span'),
    attempts: h('span'),
    age: h('span'),
    why: h('span', { class: 'pod-card-why' }),
  };
  const meta = h('span', { class: 'pod-card-meta' }, parts.priority, parts.attempts, parts.age);
  return Object.assign(h('a', { class: 'pod-card' }, parts.rank, parts.name, meta, parts.why), { parts, base });
}

function rename(node, key) {
  const [namespace, name] = splitKey(key);
  [`${namespace}/`, name].forEach((text, at) => setText(node.parts.name.children[at], text));
  setProps(node, { href: `${node.base}pods/${key}/`, 'data-key': key, 'data-long': name.length > LONG_NAME });
}

const opens = (card) => `${card.key}: click to check it against all nodes; click again to open it`;

// `context`: {lane, nowUs, poppedSeq: where the last cycle began, cycle}.
export function patchCard(node, card, context) {
  const { parts } = node;
  const { lane, nowUs } = context;
  if (node.dataset.key !== card.key) rename(node, card.key);
  setText(parts.priority, count(card.priority));
  setText(parts.attempts, String(card.attempts));
  setText(parts.age, age(nowUs - card.since_us));
  const state = lane === 'in_flight' ? 'flight' : card.why && card.moved_seq > context.poppedSeq ? 'arrived' : null;
  setProps(node, { 'data-state': state, title: state === 'arrived' ? `${opens(card)}. Highlighted: moved in or after the last cycle` : opens(card), 'data-next': lane === 'active' && card.rank === 1, 'aria-current': context.picked === card.key ? 'true' : null });
  if (node.rankOf !== `${lane} ${card.rank}`) {
    node.rankOf = `${lane} ${card.rank}`;
    const sign = { in_flight: 'run', gated: 'lock' }[lane];
    morph(parts.rank, sign ? icon(sign) : String(card.rank ?? ''));
  }
  const cycle = lane === 'in_flight' ? context.cycle : ''; // else every card would be written anew with every cycle
  const why = [lane, state, card.why, card.plugins?.join(), card.reason, card.wakes, card.backoff, card.may_pop_early, !card.attempts, !card.flush_us, card.gate, card.nominated_node, card.waits_for?.join(), cycle].join('|');
  if (node.why !== why) {
    node.why = why;
    parts.why.replaceChildren(...reasons(node, card, lane, state, context));
    parts.why.hidden = !parts.why.firstChild;
  }
  if (lane === 'backoff') setMeter(node.bar, 1 - backoffOf(card, nowUs).share);
  if (lane === 'unschedulable' && node.flush) setText(node.flush, `retry ≤ ${age(card.flush_us - nowUs)}`);
}

function reasons(node, card, lane, state, { cycle }) {
  if (lane === 'in_flight') return [h('span', { class: 'acc clip' }, cycle || 'being scheduled')];
  if (lane === 'gated') return [h('span', { class: 'clip' }, `waiting for scheduling gates: [${card.gate ?? ''}]`)];
  if (lane === 'backoff') {
    node.bar = meter(0);
    const title = [card.plugins?.join(', '), card.reason].filter(Boolean).join(': ') || null;
    const early = card.backoff && card.may_pop_early ? '. Pop may take it early.' : '';
    return [h('span', { class: 'pod-card-reason', title }, card.backoff, early), node.bar];
  }
  if (lane === 'unschedulable' && card.waits_for) return describeWait(node, card);
  if (lane === 'unschedulable') return refusal(node, card);
  const move = card.why && (card.attempts || state === 'arrived') ? [icon('up', 'icon-s'), h('span', { class: 'clip' }, card.why)] : [];
  return card.nominated_node ? [h('span', { class: 'clip' }, `nominated: ${card.nominated_node}`)] : move;
}

function describeWait(node, { waits_for: pods, nominated_node: nominated }) {
  node.flush = null;
  const names = pods.length > 2 ? `${pods[0]} and ${pods.length - 1} more` : pods.join(' and ');
  return [
    h('span', { class: 'chip' }, icon('bolt'), h('span', {}, `nominated: ${nominated}`)),
    h('span', { class: 'pod-card-reason', title: pods.join(', ') }, `waits for ${names} to stop`),
  ];
}

function refusal(node, { plugins: [first, ...others] = [], flush_us: flush, reason, wakes }) {
  node.flush = flush ? h('span', { class: 'push nowrap' }) : null;
  return [
    first && h('span', { class: 'chip chip-refuse', title: first }, icon('cross'), h('span', {}, first)),
    others.length && h('span', { class: 'dim nowrap', title: others.join(', ') }, `+${others.length}`),
    node.flush,
    reason && h('span', { class: 'pod-card-reason', title: reason }, reason),
    wakes && h('span', { class: 'pod-card-wakes' }, `retried on ${wakes}`),
  ].filter(Boolean);
}
