// Specimens of one cycle: its phases, filters, scores, weights, arithmetic, message and timings.
import '../elements/cycle-verdict.js';
import '../elements/phase-strip.js';
import '../elements/filter-funnel.js';
import '../elements/score-matrix.js';
import '../elements/map-reduce.js';
import '../elements/tie-draw.js';
import '../elements/explain-card.js';
import '../elements/weight-preview.js';
import '../elements/refusal-foot.js';
import '../elements/preemption-table.js';
import '../elements/scheduler-message.js';
import '../elements/task-gantt.js';
import '../elements/topology-tables.js';
import { getCycleKey } from '../weights.js';
import { cyclesOf } from './cycles.js';

export function cycleSections(sample) {
  const cycles = cyclesOf(sample.cycles);
  const every = (tag, states, more = {}) =>
    Object.entries(states).map(([text, name]) => ({ text, tag, state: { cycle: cycles[name] }, ...more }));
  const matrix = (text, name, ui) => ({ text, tag: 'score-matrix', state: { cycle: cycles[name] }, ui });
  const edit = (weight) => ({ cycle: cycles.placed, draft: { key: getCycleKey(cycles.placed), texts: { NodeResourcesFit: weight } } });
  const tried = (text, weight) => ({ text, tag: 'weight-preview', still: true, state: edit(weight) });
  const mapReduce = (text, view, parts) => ({ text, tag: 'map-reduce', draw: (element) => element.show(view, '', parts) });
  const cell = { node: sample.cell.node, algorithm: sample.cell.algorithm };
  const explained = (text, value) => ({ text, tag: 'explain-card', state: { explained: value } });
  return [
    { title: 'phase-strip', note: 'filled as it completes', wide: true, specimens: every('phase-strip', { running: 'reducing', placed: 'placed', 'rejected, then PostFilter': 'refused' }) },
    {
      title: 'score-matrix',
      note: 'distinct styles for 0, not scored, failed and in progress',
      wide: true,
      columns: 'two',
      specimens: [
        matrix('raw, own scale per column', 'placed', { layer: 'raw' }),
        matrix('normalized, 0 to 100', 'placed', { layer: 'normalized' }),
        matrix('weighted, one scale', 'placed', { layer: 'weighted' }),
        matrix('total by plugin', 'placed', { layer: 'total' }),
        matrix('Map in progress', 'mapping', { layer: 'raw' }),
        matrix('Reduce in progress', 'reducing', { layer: 'normalized' }),
        matrix('skipped plugins, a tie', 'tied', { layer: 'normalized' }),
        matrix('a score failed', 'failed', { layer: 'normalized' }),
        matrix('only one node passed', 'single', {}),
        matrix('no node passed', 'refused', {}),
        { text: 'preview of a weight', tag: 'score-matrix', state: edit('40') },
        matrix('table view', 'placed', { view: 'table', layer: 'weighted' }),
      ],
    },
    {
      title: 'map-reduce',
      note: 'tasks, scores and tie-break',
      wide: true,
      specimens: [
        mapReduce('1.16, a draw at each tie', sample.map_reduce_classic),
        mapReduce('Map in progress', sample.map_reduce_classic, ['map node 1', 'map node 2', 'map node 4']),
        mapReduce('a single draw', sample.map_reduce_tied),
        mapReduce('no tie', sample.map_reduce),
      ],
    },
    { title: 'refusal-foot', note: 'under the matrix', specimens: every('refusal-foot', { 'with its legend': 'placed', refused: 'refused' }) },
    { title: 'filter-funnel', note: 'nodes left, filter by filter', specimens: every('filter-funnel', { 'some pass': 'placed', 'none passes': 'refused', lost: 'lost' }) },
    { title: 'tie-draw', note: 'under the matrix', specimens: every('tie-draw', { 'tie-break': 'tied' }, { still: true }) },
    {
      title: 'explain-card',
      note: 'score calculation',
      specimens: [
        explained('no selection', null),
        explained('loading', cell),
        explained('a score', sample.cell),
        explained('unavailable', { ...cell, error: 'The server did not respond.' }),
      ],
    },
    {
      title: 'weight-preview',
      note: 'recalculates totals',
      wide: true,
      columns: 'three',
      specimens: [...every('weight-preview', { 'as in the profile': 'placed' }), tried('one weight changed', '40'), tried('invalid', '1.5')],
    },
    { title: 'preemption-table', note: 'candidates and victims', wide: true, section: true, specimens: every('preemption-table', { nominated: 'preempting', 'no candidates': 'refused', 'not allowed': 'ineligible' }) },
    { title: 'topology-tables', note: 'spread by domain, affinity by term', section: true, specimens: [{ text: 'both', tag: 'topology-tables', draw: (element) => element.draw(sample.topology) }] },
    { title: 'scheduler-message', note: 'as kubectl describe prints it', specimens: every('scheduler-message', { scheduled: 'placed', failed: 'refused' }) },
    { title: 'task-gantt', note: 'one row per worker', specimens: every('task-gantt', { 'two workers': 'placed', 'no timings': 'untimed' }, { props: { tabindex: 0, role: 'group', 'aria-label': 'Chart of timings' } }) },
    { title: 'cycle-verdict', note: 'cycle summary', wide: true, specimens: every('cycle-verdict', { placed: 'placed', 'tie-break': 'tied', refused: 'refused', open: 'reducing' }, { looks: 'verdict' }) },
  ];
}
