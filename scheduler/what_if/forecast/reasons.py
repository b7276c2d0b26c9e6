"""Gives the reason for a forecast that fails or is in doubt, in one short clause without markup."""

from scheduler.analysis.caveat_codes import CAVEAT_GROUPS
from scheduler.analysis.caveats import Level, select_level
from scheduler.engine.explain.pending.narrowing import narrow_nodes
from scheduler.engine.formatting import format_name, list_some, strip_markup
from scheduler.engine.framework.failures import Distance
from scheduler.engine.framework.reasons import ReasonCode
from scheduler.engine.objects import ObjectKey, Pod
from scheduler.what_if.assessment import choose_pending
from scheduler.what_if.forecast.failures import PodEnd, find_pod_end, group_failing_rows, select_counted
from scheduler.what_if.forecast.pairs import RunPair
from scheduler.what_if.result import WorkloadResult, merge_by_owner

_MAX_WORDS, _MAX_LENGTH = 12, 100
_PLAIN_WORDS = frozenset(
    {"A", "Admission", "An", "Each", "Exceeded", "Insufficient", "It", "Its", "No", "Not", "Part", "Pods", "The", "Too"}
    | {"There", "Violates", "With"}
)
"""The first words that are capitalized only because they start a sentence."""
_MEANINGS = {code: meaning for group in CAVEAT_GROUPS.values() for code, (_, meaning) in group.items()}
_MEANINGS |= {
    "admission": "Admission may refuse or change a request.",
    "group-may-grow": "The input does not fully show the groups that might add nodes.",
    "real-fault": "The snapshot has a problem that is not simulated.",
    "ties": "With another order of pods or another tie it may fail.",
    "unknown-controller": "A controller that matters is not simulated.",
}


def make_clause(text: str) -> str:
    """Return the whole of a short sentence or phrase as a clause. Return "" for a longer text, which is never cut."""
    clause = strip_markup(text).removesuffix(".")
    words = clause.split()
    if not words or len(words) > _MAX_WORDS or len(clause) > _MAX_LENGTH or ". " in clause:
        return ""
    return f"{clause[0].lower()}{clause[1:]}" if words[0] in _PLAIN_WORDS else clause


def explain_doubt(pair: RunPair, subjects: set[ObjectKey]) -> str:
    """Explain the first doubt. `subjects` are the owners that the heading is about, to which "it" would refer."""
    doubt = select_level(pair.result.caveats, Level.UNKNOWN)[0]
    rows = (row for row in pair.result.workloads if row.status == "unknown" and {row.key} == subjects)
    own = next((row.cause for row in rows if doubt.subject and doubt.subject.key == row.key), "")
    is_general = doubt.subject is None and doubt.code != "ties"
    reason = make_clause(doubt.text) if is_general else _add_subject(pair, subjects, make_clause(own))
    return reason or make_clause(_MEANINGS.get(doubt.code, ""))


def explain_failure(pair: RunPair) -> str:
    """Explain the heading's first clause, if one reason holds for all that it names."""
    groups = group_failing_rows(pair)
    if not groups:
        blocker = pair.result.blockers[0]
        return _add_subject(pair, {blocker.key}, make_clause(pair.assessment.staying.get(blocker.key, blocker.cause)))
    counted = select_counted(pair)
    rows = [row for row in merge_by_owner(pair.result.workloads) if row.key in counted] or groups[0]
    if find_pod_end(pair, rows[0]) is PodEnd.STOPPED:
        return _explain_losses(pair, [format_name(row.key) for row in rows])
    is_alike = len({row.reason or row.explanation for row in rows}) == 1
    return _add_subject(pair, {row.key for row in rows}, _explain_shortfall(pair, rows[0])) if is_alike else ""


def _add_subject(pair: RunPair, subjects: set[ObjectKey], reason: str) -> str:
    """The reason follows the edit's title. Without a subject, it would be taken for the edited object's."""
    if not reason or subjects == set(pair.assessment.edited):
        return reason
    return f"for {list_some(sorted(map(format_name, subjects)), 1)}, {reason}"


def _explain_losses(pair: RunPair, names: list[str]) -> str:
    if not all(name in pair.edited.disrupted for name in names):
        return ""
    lost = list_some(names, 2)
    preemptors = {pair.edited.victims.get(name, "") for name in names}
    if len(preemptors) == 1 and (preemptor := preemptors.pop()):
        return f"{preemptor} would preempt {lost}"
    return f"no controller would recreate {lost}"


def _explain_shortfall(pair: RunPair, row: WorkloadResult) -> str:
    replicas = pair.assessment.counts.get(row.controller)
    if replicas is None:
        return ""
    has_fixed_nodes = not (pair.baseline.is_autoscaled or any(pair.edited.after.objects("NodePool")))
    if replicas.pending and row.reason and has_fixed_nodes:
        return _explain_pending(pair, choose_pending(pair.edited.after, replicas)) or make_clause(row.reason)
    return make_clause(row.reason or row.explanation)


def _explain_pending(pair: RunPair, pod: Pod) -> str:
    """Return a clause if a resource or a cordon decides, and otherwise ""."""
    cycle = pair.edited.after.new_cycle(pod, all_nodes=True).run_filters()
    if cycle.error or not cycle.pre_filter_status.is_success or not len(cycle.snapshot):
        return ""
    if (narrowing := narrow_nodes(cycle)) is None:
        return ""
    edited = {key[2] for key in pair.assessment.edited if key[0] == "Node"}
    others = [row for row, name in enumerate(cycle.snapshot.names) if name not in edited]
    for constraint in narrowing.constraints:
        if constraint.reason.code is ReasonCode.INSUFFICIENT_RESOURCE and others and constraint.rows[others].all():
            is_lasting = constraint.distances[others].min() >= Distance.TOO_SMALL
            return _describe_lack("other node" if edited else "node", constraint.reason.resource, is_lasting)
    if narrowing.deciding[1:]:
        return ""
    reason = narrowing.deciding[0].constraint.reason
    if reason.code is ReasonCode.INSUFFICIENT_RESOURCE:
        return _describe_lack("suitable node", reason.resource, narrowing.level >= Distance.TOO_SMALL)
    return "every suitable node is cordoned" if reason.code is ReasonCode.NODE_UNSCHEDULABLE else ""


def _describe_lack(node: str, resource: str, is_lasting: bool) -> str:
    return f"no {node} has enough {resource}" if is_lasting else f"no {node} would have enough free {resource}"
