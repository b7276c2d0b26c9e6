// Cycles in every state that a screen may meet them in, made of the four that were recorded. Pure.
import { without } from '../reveal.js';

export function cyclesOf({ placed, tied, refused, preempting }) {
  return {
    placed,
    tied,
    refused,
    preempting,
    mapping: without(placed, [{ rows: [2, 3] }]),
    reducing: running(without(placed, [{ algorithm: 'PodTopologySpread' }, { algorithm: 'InterPodAffinity' }])),
    single: single(placed),
    failed: failed(placed),
    lost: { ...refused, lost: 'The plugin QuietNodes is no longer installed.' },
    ineligible: { ...preempting, preemption: { ...refused.preemption, ineligible: 'its preemptionPolicy is Never' } },
    untimed: { ...placed, tasks: [] },
  };
}

const running = (cycle) => ({
  ...cycle,
  phases: cycle.phases.map((phase) => (phase.name === 'Reduce' ? { ...phase, state: 'run', note: '2 of 4' } : phase)),
});

// One node passed: nothing was scored.
function single(cycle) {
  const none = cycle.algorithms.map(() => null);
  return {
    ...cycle,
    feasible: 1,
    scoring_skipped: 'scoring skipped: only one feasible node',
    algorithms: cycle.algorithms.map((one) => ({ ...one, state: 'not_scored' })),
    rows: {
      names: cycle.rows.names.slice(0, 1),
      zones: cycle.rows.zones.slice(0, 1),
      bins: [1],
      raw: none,
      normalized: none,
      weighted: none,
      failed: none,
      totals: null,
      rank: null,
    },
    podium: [],
    tie: null,
  };
}

// The second score of Fit failed while the others went on.
function failed(cycle) {
  const at = cycle.algorithms.findIndex((one) => one.name === 'NodeResourcesFit');
  const cells = cycle.rows.names.map((_, row) => (row === 1 ? 'Fit: division by zero' : null));
  return {
    ...cycle,
    outcome: 'error',
    winner: '',
    score_failures: '1 score failed (NodeResourcesFit)',
    rows: { ...cycle.rows, totals: null, rank: null, failed: cycle.algorithms.map((_, place) => (place === at ? cells : null)) },
    podium: [],
  };
}
