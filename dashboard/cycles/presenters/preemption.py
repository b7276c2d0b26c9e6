"""The view model of a preemption attempt: candidate nodes, their victims, and the rules that chose among them."""

from dashboard.cycles.schemas import PreemptionCandidate, PreemptionView, RejectionSummary, Victim
from scheduler.engine.explain.preemption import describe_nomination
from scheduler.engine.framework.reasons import decode_reason
from scheduler.engine.plugins.default_preemption.choice import RULES
from scheduler.engine.plugins.default_preemption.importance import NOW, start_us
from scheduler.engine.plugins.default_preemption.record import Preemption
from scheduler.engine.plugins.default_preemption.victims import Victims
from scheduler.engine.runtime.diagnosis import LISTED_NODES
from scheduler.selectors.attempts import Attempt

LISTED_CANDIDATES, LISTED_VICTIMS = 20, 20


def build_preemption_view(made: Attempt) -> PreemptionView | None:
    """Return the cycle's preemption details, or None if PostFilter has not run or recorded no details."""
    result = made.cycle.post_filter_result
    record = result.details if result is not None else None
    if not isinstance(record, Preemption):
        return None
    out_by = _find_eliminating_rules(record)
    best_first = sorted(
        record.candidates, key=lambda node: (node != record.nominated, _rank_candidate(out_by[node]), node)
    )
    return {
        "ineligible": record.ineligible,
        "nominated": record.nominated,
        "decided_by": record.decided_by,
        "reason": describe_nomination(made.cycle),
        "rules": [name for name, _, _ in RULES],
        "deciding": len(record.comparisons) - 1 if len(record.tied) == 1 else -1,
        "tied": len(record.tied),
        "potential": len(record.potential),
        "not_tried": len(record.potential) - len(record.candidates) - len(record.rejected),
        "candidates": [_present_candidate(node, record, out_by[node]) for node in best_first[:LISTED_CANDIDATES]],
        "candidate_count": len(record.candidates),
        "rejected": _group_rejections(record),
    }


def _find_eliminating_rules(record: Preemption) -> dict[str, int]:
    """Map each candidate node to the index of the rule that eliminated it, or to -1 if none did."""
    fell = dict.fromkeys(record.candidates, -1)
    for number, one in enumerate(record.comparisons):
        fell.update(dict.fromkeys(one.values.keys() - set(one.kept), number))
    return fell


def _rank_candidate(out_by: int) -> int:
    """Return a sort key that puts candidates that were never eliminated first, then those eliminated by later rules."""
    return -len(RULES) if out_by < 0 else -out_by


def _present_candidate(node: str, record: Preemption, out_by: int) -> PreemptionCandidate:
    victims = record.candidates[node]
    measures = (measure(victims) for _, measure, _ in RULES)
    return {
        "node": node,
        "measures": [None if value == NOW else value for value in measures],
        "out_by": out_by,
        "victims": _list_victims(victims),
        "victim_count": len(victims.pods),
    }


def _list_victims(victims: Victims) -> list[Victim]:
    return [
        {
            "pod": pod.key,
            "priority": pod.priority,
            "started_us": None if (started := start_us(pod)) == NOW else started,
            "breaks_budget": pod.key in victims.breaking,
        }
        for pod in victims.pods[:LISTED_VICTIMS]
    ]


def _group_rejections(record: Preemption) -> list[RejectionSummary]:
    """Group the nodes where preemption would not help by plugin and reason, most frequent first.

    Each group has the status code of its first node.
    """
    grouped: dict[tuple[str, str], list[str]] = {}
    for node, status in record.rejected.items():
        grouped.setdefault((status.plugin, status.message), []).append(node)
    return [
        {
            "plugin": plugin,
            "reason": reason,
            "summary": decode_reason(reason).summary,
            "code": record.rejected[nodes[0]].code.label,
            "count": len(nodes),
            "nodes": nodes[:LISTED_NODES],
        }
        for (plugin, reason), nodes in sorted(grouped.items(), key=lambda item: (-len(item[1]), item[0]))
    ]
