// @ts-check
// Remembers the score columns that this tab has tried with a weight of 0, so that their fields stay on the board.
import { isSaved, recallChoice, rememberChoice } from './address.js';

/** @typedef {import('./weights.js').Cycle} Cycle */
/** @typedef {{name: string, title: string}} Column */

/** @param {Cycle} cycle */
const nameChoice = ({ profile, node_rows: rows }, board = location.pathname) =>
  `disabled ${board} ${rows?.version} ${profile}`;

/** Return those that the cycle lacks. @param {Cycle} cycle */
export function listDisabledColumns(cycle) {
  if (isSaved) return [];
  /** @type {Column[]} */ const columns = JSON.parse(recallChoice(nameChoice(cycle)) ?? '[]');
  return columns.filter((column) => !cycle.algorithms.some(({ name }) => name === column.name));
}

/** @param {Cycle} cycle @param {import('./weights.js').Weights} weights as tried @param {string} board its address */
export function rememberDisabledColumns(cycle, weights, board) {
  const columns = [...listDisabledColumns(cycle), ...cycle.algorithms.filter(({ name }) => weights[name] === 0)];
  rememberChoice(nameChoice(cycle, board), JSON.stringify(columns.map(({ name, title }) => ({ name, title }))));
}
