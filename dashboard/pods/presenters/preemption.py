"""The preemption that Podium would choose where it made none: in a real scheduler's attempt, or before any attempt."""

from dashboard.cycles.rows.preemption import present_preemption, present_victims
from dashboard.cycles.rows.verdicts import choose_resources, has_verdicts
from dashboard.cycles.schemas import RefusedNodes
from scheduler.engine.explain.preemption import describe_nomination
from scheduler.engine.formatting import join_sentences, list_names, list_some
from scheduler.engine.plugins.default_preemption.record import Preemption
from scheduler.selectors.attempts import Attempt

_LISTED_VICTIMS = 20


def add_simulated_preemption(rejected: RefusedNodes, attempt: Attempt) -> None:
    """Add the choice to `rejected`, and to each of its nodes the victims or why there are none."""
    record = _simulate_preemption(attempt)
    if record is None:
        return
    rejected["preemption"] = _describe_choice(attempt, record)
    resource = choose_resources(attempt)[0]
    for node in rejected["nodes"]:
        found = present_victims(attempt, record, node["node"], resource)
        evicted = found["victims"] and f"Would evict {list_some(found['victims'], _LISTED_VICTIMS)}"
        node["preemption"] = "; ".join(filter(None, (evicted or "", found["text"])))


def _simulate_preemption(attempt: Attempt) -> Preemption | None:
    """Return None for an attempt of Podium's own, whose rows show its preemption."""
    cycle, record = attempt.cycle, attempt.record
    if not has_verdicts(attempt) or len(cycle.feasible):
        return None
    if not record.number and record.decision is None:
        cycle.finish_in_process()
    elif record.observation is None:
        return None
    details = cycle.post_filter_result.details if cycle.post_filter_result else None
    return details if isinstance(details, Preemption) else None


def _describe_choice(attempt: Attempt, record: Preemption) -> str:
    lead = "Simulated preemption" if attempt.record.number else "Simulated preemption, if the pod were tried now"
    if not record.nominated:
        return f"{lead}: {present_preemption(attempt, record)['summary']}."
    victims = list_names(pod.key for pod in record.candidates[record.nominated].pods)
    return join_sentences(f"{lead}: evict {victims} from `{record.nominated}`.", describe_nomination(attempt.cycle))
