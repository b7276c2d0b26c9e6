// @ts-check
// What each phase of a scheduling cycle does, as the rest of a sentence that starts with its name.
import { h } from './dom.js';

const MAIN_PHASES = ['Pop', 'Filter', 'Map', 'Reduce', 'Sum', 'Select', 'Bind'];

/** @type {Record<string, string>} */
export const PHASE_SENTENCES = {
  PreEnqueue: 'keeps a pod out of ActiveQ while it has scheduling gates.',
  Pop: 'takes the first pod from ActiveQ.',
  PreFilter: 'works out once what the filters need, such as the pod’s total requests.',
  Filter: 'finds feasible nodes and records why others are rejected.',
  PostFilter: 'looks for lower-priority pods to preempt, because no node is feasible.',
  PreScore: 'prepares the score plugins, and skips those that do not apply to this pod.',
  Map: 'scores the feasible nodes with each plugin.',
  Reduce: 'brings each plugin’s scores to a common scale.',
  Sum: 'adds the weighted scores for each node.',
  Select: 'picks the highest total, breaking ties at random.',
  Reserve: 'sets the node’s resources aside, so that the next cycle need not wait.',
  Bind: 'assigns the pod to the node.',
};

/** @param {Element} list */
export function listPhases(list) {
  list.replaceChildren(...MAIN_PHASES.map((name) => h('li', {}, h('b', {}, name), ` ${PHASE_SENTENCES[name]}`)));
}
