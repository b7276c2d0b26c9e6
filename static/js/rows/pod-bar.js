// @ts-check
// A node's pods to scale, in a thick and a thin bar. dashboard/rows/bars.py gives the data.
import { h } from '../dom.js';
import { count, splitKey } from '../format.js';
import { sum } from './columns.js';
import './siblings.js';
import { measureText } from './text-width.js';

/** @typedef {import('./types.js').BarPod} BarPod */
/**
 * @typedef {object} Options
 * @property {number} width of the bar in px, which decides on the names that fit
 * @property {BarPod} [incoming] a pod to draw where it would sit, with what it lacks hatched
 * @property {boolean} [isPlaced] whether it does sit there
 * @property {boolean} [isGuess] whether the user has put it there, and it has a label
 * @property {number} [overflow] the px that the hatching may take beyond the bar
 * @property {string} [owner] mark this owner's pods
 * @property {boolean} [showsPriority]
 * @property {boolean} [isSelectable] whether a click selects a pod
 */

const LABEL_MARGINS = 4.5; // px, on both sides of a name together
const BOLD = 1.3; // how much wider a name is beside the bar
const LEAST_TRACK = 24; // px
/** @type {Record<string, string>} */
const STATES = {
  terminating: 'Terminating',
  nominated: 'nominated',
  candidate: 'could be preempted',
  victim: 'preempted',
  deleted: 'deleted',
  old: 'old revision',
};

/** @param {BarPod} pod */
export const describePod = ({ requests, priority, state }) =>
  [requests, `priority ${count(priority)}`, STATES[state]].filter(Boolean).join(', ');

/** @param {BarPod} pod */
const isSizeless = ({ amounts }) => !amounts.some(Boolean);

/** @param {import('./types.js').PodBar} bar @param {Options} options */
export function buildPodBar(bar, options) {
  const tracks = bar.allocatable.map((_, resource) => buildTrack(bar, resource, options));
  return h('div', { class: 'pod-bar', title: bar.usage, 'data-oversize': bar.oversize, 'aria-hidden': 'true' }, tracks);
}

/** The px of a resource's track: a node that is larger than the scale fills the width. @param {import('./types.js').PodBar} bar @param {number} resource @param {number} width */
export function measureTrack({ allocatable, scale = allocatable }, resource, width) {
  const share = scale[resource] ? allocatable[resource] / scale[resource] : 0;
  return Math.min(width, Math.max(LEAST_TRACK, share * width));
}

/** @param {import('./types.js').PodBar} bar @param {number} resource @param {Options} options */
function buildTrack(bar, resource, options) {
  const { allocatable, pods, scale = allocatable } = bar;
  const { incoming, isPlaced, overflow = 0, owner } = options;
  const width = measureTrack(bar, resource, options.width);
  const beside = options.width - width;
  const requested = sum(pods.map(({ amounts }) => amounts[resource]));
  const whole = Math.max(allocatable[resource], requested) || 1;
  /** @param {BarPod} pod @param {number} amount @param {string} state */
  const buildPiece = (pod, amount, state) => {
    const props = {
      'data-pod': pod.key,
      'data-owner': pod.owner,
      'data-state': state || null,
      'data-marked': owner === pod.owner,
      title: `${pod.key}: ${describePod(pod)}`,
      'data-colour': pod.colour || null,
      style: amount ? `width:${(100 * amount) / whole}%` : null,
    };
    const label = resource === 0 && (state !== 'incoming' || options.isGuess) &&
      buildLabel(pod, (width * amount) / whole, options);
    const selects = options.isSelectable && state !== 'deleted' && `pod:${pod.key}`;
    return h('i', { ...props, 'data-select': selects }, label);
  };
  const pieces = pods.filter(({ amounts }) => amounts[resource]).map((pod) =>
    buildPiece(pod, pod.amounts[resource], pod.state)
  );
  if (incoming?.amounts[resource]) {
    const [asked, free] = [incoming.amounts[resource], allocatable[resource] - requested];
    if (free > 0) pieces.push(buildPiece(incoming, Math.min(asked, free), isPlaced ? 'placed' : 'incoming'));
    const lacking = allocatable[resource]
      ? (asked - free) / whole
      : (asked * options.width) / (scale[resource] || asked) / width;
    if (asked > free && overflow) {
      pieces.push(
        h('i', { 'data-state': 'lacking', style: `width:${100 * Math.min(lacking, (beside + overflow) / width)}%` }),
      );
    }
    const isUnnamed = isPlaced && !resource && !pieces.at(-1)?.hasChildNodes();
    if (isUnnamed) pieces.push(h('b', {}, buildLabel(incoming, (beside - LABEL_MARGINS) / BOLD, options)));
  }
  // A pod that requests neither resource has no size, and is a dot in the free space.
  const dots = resource ? [] : pods.filter(isSizeless).map((pod) => buildPiece(pod, 0, pod.state));
  if (!resource && incoming && isSizeless(incoming)) {
    dots.push(buildPiece(incoming, 0, isPlaced ? 'placed' : 'incoming'));
  }
  const props = {
    'data-absent': !allocatable[resource],
    'data-oversize': allocatable[resource] > scale[resource],
    style: beside ? `width:${(100 * width) / options.width}%` : null,
  };
  return h('div', props, pieces, dots.length > 0 && h('span', { class: 'pod-dots' }, dots));
}

/**
 * The pod's name, or else its owner's, if that fits whole.
 * @param {BarPod} pod @param {number} width @param {Options} options
 */
function buildLabel({ key, owner, priority, state }, width, { showsPriority }) {
  const fits = (/** @type {string} */ text) => measureText(text) + LABEL_MARGINS <= width;
  const label = [splitKey(key)[1], splitKey(owner)[1]].find(fits);
  if (!label) return null;
  const marks = showsPriority ? [` priority ${count(priority)}`, ` prio ${count(priority)}`] : [];
  if (state === 'deleted') marks.push(' deleted');
  const mark = marks.find((text) => fits(label + text));
  return [h('span', {}, label), mark && h('em', {}, mark)];
}
