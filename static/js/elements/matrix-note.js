// Why the score matrix is empty, where it is, and what to look at or do instead.
import { h } from '../dom.js';
import { plural } from '../format.js';
import { findEviction } from '../landing.js';

export function noteOf(cycle, base) {
  if (cycle.scoring_skipped) return sentenceCase(cycle.scoring_skipped);
  if (cycle.score_failures) return `${sentenceCase(cycle.score_failures)} The other plugins finished, but no total is available.`;
  if (cycle.rows.names.length) return '';
  if (cycle.outcome === 'error') return 'Scoring skipped: the attempt failed with the error below.';
  if (findEviction(cycle)) return 'No node passed the filters, so preemption looked for lower-priority pods to evict.';
  if (cycle.preemption?.ineligible.includes('terminating')) return 'The pod waits for the Terminating pods on its nominated node.';
  if (cycle.feasible === 0 && (cycle.evaluated > 0 || cycle.outcome !== 'open'))
    return unscored(cycle.node_count, `${base}pods/${cycle.pod}/`);
  if (cycle.outcome === 'open') return 'Scores appear once the filters have run.';
  return 'No scores in this cycle.';
}

function unscored(nodes, href) {
  if (!nodes) return 'The cluster has no nodes.';
  const refused = nodes > 1 ? `None of ${plural(nodes, 'node')} passed` : 'The only node did not pass';
  return [`${refused} the filters, so scoring was skipped. `, h('a', { href }, 'See suggested fixes'), '.'];
}

const sentenceCase = (text) => `${text[0].toUpperCase()}${text.slice(1)}${/[.!?]$/.test(text) ? '' : '.'}`;
