"""A preemption in the rows: each node's victims, and the rules that chose among the nodes."""

from collections.abc import Iterable
from decimal import Decimal

from dashboard.cycles.rows.bars import describe_amount, get_request
from dashboard.cycles.rows.schemas import PreemptionRule, RowPreemption, RowsPreemption
from dashboard.cycles.rows.verdicts import has_verdicts, summarize_status
from scheduler.engine.clock import SECOND_US
from scheduler.engine.cluster.pod_info import PodInfo
from scheduler.engine.explain.preemption import describe_nomination
from scheduler.engine.formatting import age, capitalize, count, list_some
from scheduler.engine.framework.reasons import ReasonCode, decode_reason
from scheduler.engine.plugins.default_preemption.choice import RULES
from scheduler.engine.plugins.default_preemption.importance import NOW, start_us
from scheduler.engine.plugins.default_preemption.record import Preemption
from scheduler.selectors.attempts import Attempt

_HEADINGS = ("Budget violations", "First victim’s priority", "Sum of priorities", "Victims", "Started")
_TITLES = (
    "Fewest budget violations",
    "Lowest victim priority",
    "Lowest sum of priorities",
    "Fewest victims",
    "Latest start",
)
_SUM, _START = 2, 4
_AGE_UNITS_US = (3600 * SECOND_US, 60 * SECOND_US, SECOND_US, 1000, 1)


def find_preemption(attempt: Attempt) -> Preemption | None:
    """Return the record of the cycle's preemption attempt, or None if it made none or its end is not shown yet.

    It is also None for a real scheduler's cycle, because what that tried is not known.
    """
    result = attempt.cycle.post_filter_result
    if result is None or attempt.record.observation or not attempt.shows("Bind") or not has_verdicts(attempt):
        return None
    return result.details if isinstance(result.details, Preemption) else None


def rank_nodes(record: Preemption) -> list[str]:
    """Return the candidates: the nominated node, then those that survived the most rules."""
    survived = dict.fromkeys(record.candidates, 0)
    for number, comparison in enumerate(record.comparisons, 1):
        survived.update(dict.fromkeys(comparison.kept, number))
    return sorted(survived, key=lambda node: (node != record.nominated, -survived[node], node))


def present_preemption(attempt: Attempt, record: Preemption) -> RowsPreemption:
    """Return the summary of a preemption: how many nodes could make room, and the rules that chose among them."""
    summary = f"{count(len(record.candidates), 'node')} could make room" if record.candidates else "it helps on no node"
    if untried := len(record.potential) - len(record.candidates) - len(record.rejected):
        summary += f"; {untried:,} not tried"
    applied = len(record.comparisons)
    ending = describe_nomination(attempt.cycle)
    if applied and len(record.tied) == 1:
        ending = f"Not needed: {', '.join(_TITLES[applied:]).lower()}." if applied < len(RULES) else ""
    return {
        "summary": record.ineligible.removesuffix(".") or summary,
        "nominated": record.nominated,
        "tied": list(record.tied),
        "rules": [_present_rule(attempt, record, index) for index in range(applied)],
        "ending": ending,
    }


def _present_rule(attempt: Attempt, record: Preemption, index: int) -> PreemptionRule:
    """Return the result of the ranking rule at `index`: the best value against the others, and how many remain."""
    comparison = record.comparisons[index]
    best = _format_measure(attempt, record, index, comparison.kept[0])
    beaten = sorted(comparison.values.keys() - set(comparison.kept))
    others = list_some(_format_measure(attempt, record, index, node) for node in beaten)
    result = f"{best} against {others}" if beaten else f"all equal: {best}"
    return {
        "heading": _HEADINGS[index],
        "title": _TITLES[index],
        "result": capitalize(result),
        "left": len(comparison.kept),
        "hint": "Each victim adds 2³¹ to the sum, so fewer victims usually win." if index == _SUM else "",
    }


def _format_measure(attempt: Attempt, record: Preemption, index: int, node: str) -> str:
    """Format a candidate node's value for the ranking rule at `index`, such as a priority or a start time."""
    value, victims = record.comparisons[index].values[node], record.candidates[node].pods
    if value is None:
        return "not started"
    if index == _START:
        return _format_start(attempt, record, value)
    if index != _SUM:
        return f"{value:,}"
    total = f"{sum(pod.priority for pod in victims):,}"
    sizes = {len(record.candidates[name].pods) for name in record.comparisons[index].values}
    return f"{total} for {count(len(victims), 'pod')}" if len(sizes) > 1 else total


def _format_start(attempt: Attempt, record: Preemption, started_us: int) -> str:
    """Return how long before the cycle a victim started, such as "5m ago".

    It is more exact if that is needed to tell the two latest of the compared starts apart.
    """
    popped_us = attempt.record.popped_us
    starts_us = {at_us for at_us in record.comparisons[_START].values.values() if at_us is not None}
    rivals_us = [max(0, popped_us - at_us) for at_us in sorted(starts_us)[-2:]]
    age_us = max(0, popped_us - started_us)
    if len(set(map(age, rivals_us))) == len(set(rivals_us)):
        return f"{age(age_us)} ago"
    unit_us = next(unit for unit in _AGE_UNITS_US if rivals_us[0] // unit != rivals_us[1] // unit)
    return f"{_format_exact_age(age_us - age_us % unit_us)} ago"


def _format_exact_age(age_us: int) -> str:
    """Format a duration without rounding, such as "1d2h0.5s". Units with a zero are left out."""
    minutes, rest_us = divmod(age_us, 60 * SECOND_US)
    hours, minutes = divmod(minutes, 60)
    days, hours = divmod(hours, 24)
    parts = {"d": days, "h": hours, "m": minutes, "s": Decimal(rest_us) / SECOND_US}
    return "".join(f"{amount}{unit}" for unit, amount in parts.items() if amount) or "0s"


def _describe_starts(attempt: Attempt, record: Preemption, victims: Iterable[PodInfo]) -> str:
    """Return a text that says for each victim how long ago it started, or that it has not."""
    starts = {pod.key: start_us(pod) for pod in victims}
    return ", ".join(
        f"{key} not started" if at_us == NOW else f"{key} started {_format_start(attempt, record, at_us)}"
        for key, at_us in starts.items()
    )


def present_victims(attempt: Attempt, record: Preemption, node: str, resource: str) -> RowPreemption:
    """Return a node's preemption victims, remarks such as how much of `resource` they free, and its value by rule.

    For a node that is no candidate, the text says why instead.
    """
    if node not in record.candidates:
        return {"victims": [], "text": _explain_no_victims(attempt, record, node), "measures": []}
    victims = record.candidates[node].pods
    freed = sum(get_request(pod, resource) for pod in victims)
    is_made = attempt.record.number and not attempt.record.observation
    verb = "will" if node == record.nominated and is_made else "would"
    remarks = []
    if protected := [pod.key for pod in victims if pod.key in record.candidates[node].breaking]:
        # It comes first, because a narrow cell cuts off the end.
        remarks.append(
            "violates a budget" if len(victims) == 1 else f"violates a budget by evicting {list_some(protected)}"
        )
    if freed:
        remarks.append(f"{verb} free {describe_amount(resource, freed)}")
    compared = [index for index, comparison in enumerate(record.comparisons) if node in comparison.values]
    if _START in compared and (len(victims) > 1 or not is_made):  # a row has a column for one start
        remarks.append(_describe_starts(attempt, record, victims))
    return {
        "victims": [pod.key for pod in victims],
        "text": "; ".join(remarks),
        "measures": [_format_measure(attempt, record, index, node) for index in compared],
    }


def _explain_no_victims(attempt: Attempt, record: Preemption, node: str) -> str:
    """Return why a node is no candidate for preemption, or "" if the pod may not preempt at all."""
    if record.ineligible:
        return ""
    status = record.rejected.get(node)
    if status is None:
        return "Not tried: enough candidates were found" if node in record.potential else "No eviction can help"
    if decode_reason(status.message).code is ReasonCode.NO_VICTIMS:
        return "No pod has a lower priority"
    return f"Even without pods of lower priority: {summarize_status(status)}"
