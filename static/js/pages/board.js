// The board: queues, cycle, cluster and timeline, kept live.
import { startTransport } from '../transport.js';
import { explainer } from '../explain.js';
import { MAP_REDUCE } from '../elements/board-view.js';
import '../elements/queue-column.js';
import '../elements/cluster-overview.js';
import '../elements/cycle-head.js';
import '../elements/incoming-nodes.js';
import '../elements/leaving-pods.js';
import '../elements/first-cycle.js';
import '../elements/phase-strip.js';
import '../elements/score-matrix.js';
import '../elements/map-reduce.js';
import '../elements/tie-draw.js';
import '../elements/weight-preview.js';
import '../elements/preemption-table.js';
import '../elements/filter-funnel.js';
import '../elements/scheduler-message.js';
import '../elements/refusal-foot.js';
import '../elements/node-grid.js';
import '../elements/pod-answers.js';
import '../elements/explain-card.js';

const PANELS =
  'queue-column, cluster-overview, cycle-head, incoming-nodes, leaving-pods, first-cycle, phase-strip, score-matrix, map-reduce, tie-draw, weight-preview, preemption-table, filter-funnel, scheduler-message, refusal-foot, node-grid, pod-answers, explain-card';

const server = JSON.parse(document.getElementById('state').textContent);
const drawer = document.getElementById('explain');
const picked = new URLSearchParams(location.search).get('pod')?.match(/^[a-z0-9-]+\/[a-z0-9][a-z0-9.-]*$/)?.[0];
const scores = new URLSearchParams(location.search).get('view') === MAP_REDUCE ? MAP_REDUCE : 'heatmap';
const narrow = matchMedia('(max-width: 600px)').matches;

startTransport(server, {
  ui: { scores, view: narrow ? 'table' : 'heatmap', ...(picked ? { picked } : {}) },
  panels: PANELS,
  whole: true,
  isScripted: true,
  explain: (store, base) =>
    explainer(store, base, () => {
      if (!drawer.open) drawer.show();
    }),
});
