// @ts-check
// The scale of a cycle's scores. A weight such as 10,000 would flatten every chart, so charts start above its points.

/** @typedef {{name: string, short: string, weight: number, state: string}} Plugin */
/** @typedef {{max_score?: number, algorithms: Plugin[], rows: {normalized: (number[] | null)[]}}} Cycle */

const USUAL_MAX_SCORE = 100;

/** The highest score that a plugin can give. @param {{max_score?: number}} cycle */
export const getMaxScore = (cycle) => cycle.max_score ?? USUAL_MAX_SCORE;

/**
 * The least weight of which one point outweighs all points of the lighter plugins, or Infinity.
 * As `find_dominant` in dashboard/common/score_scale.py.
 * @param {Cycle} cycle
 */
export function findDominantWeight({ algorithms }) {
  let sum = 0;
  for (const weight of algorithms.filter(({ state }) => state !== 'skip').map(({ weight }) => weight).sort((a, b) => a - b)) {
    if (sum && weight > sum * USUAL_MAX_SCORE) return weight;
    sum += weight;
  }
  return Infinity;
}

/** The highest weight that is not dominant. @param {Cycle} cycle */
export function findUsualWeight(cycle) {
  const dominant = findDominantWeight(cycle);
  return Math.max(1, ...cycle.algorithms.map(({ weight, state }) => (state === 'skip' || weight >= dominant ? 0 : weight)));
}

/** The indexes of the plugins in the order in which bars stack them: the dominant ones first. @param {Cycle} cycle */
export function listStacked(cycle) {
  const dominant = findDominantWeight(cycle);
  const isDominant = (/** @type {number} */ at) => Number(cycle.algorithms[at].weight >= dominant);
  return cycle.algorithms.map((_, at) => at).sort((a, b) => isDominant(b) - isDominant(a));
}

/** @type {WeakMap<Cycle, number>} */
const starts = new WeakMap();

/** The total at which bars start: the most points that a node has from dominant plugins. @param {Cycle} cycle */
export function findBarStart(cycle) {
  if (!starts.has(cycle)) {
    const dominant = findDominantWeight(cycle);
    /** @type {number[]} */ const points = [];
    cycle.algorithms.forEach(({ weight }, at) => {
      if (weight >= dominant) cycle.rows.normalized[at]?.forEach((score, row) => (points[row] = (points[row] ?? 0) + score * weight));
    });
    starts.set(cycle, Math.max(0, ...points));
  }
  return starts.get(cycle) ?? 0;
}
