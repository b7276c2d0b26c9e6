"""Formats why a pod is Pending: in full for its page, briefly for the board and commands, as a phrase for lists."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Sequence
from itertools import compress

from scheduler.engine.config.catalogue import DEFAULT_MULTI_POINT
from scheduler.engine.cycle.schedule_one import Cycle
from scheduler.engine.explain.pending.constraints import describe_groups
from scheduler.engine.explain.pending.diagnosis import (
    INELIGIBLE_CODES,
    NOMINATED,
    PendingDiagnosis,
    assign_nodes,
    diagnose_pending,
    find_failures,
    list_capacities,
    partition_failures,
    union_rows,
)
from scheduler.engine.explain.pending.failures import call_hook, describe_failure, diagnose_pre_filter
from scheduler.engine.explain.pending.nodes import find_closest_nodes
from scheduler.engine.formatting import (
    capitalize,
    count,
    format_compared,
    join_sentences,
    join_words,
    list_names,
    list_some,
)
from scheduler.engine.framework.failures import Cause, FilterFailure, describe_nodes
from scheduler.engine.framework.reasons import ReasonCode
from scheduler.engine.labels import RequiredNodeAffinity
from scheduler.engine.objects import Pod
from scheduler.engine.plugins.node_affinity.explanation import read_requirements
from scheduler.engine.plugins.node_resources_fit.explanation import find_scarcest
from scheduler.engine.runtime.diagnosis import RejectedNodes, merge_rejections
from scheduler.engine.values.arrays import BoolArray
from scheduler.engine.values.requests import CPU, PODS, pod_requests

_MAX_NAMED = 3
_OLDER_AFFINITY = ReasonCode.NODE_AFFINITY.messages[-1]
_NODE_STATES = {ReasonCode.NODE_UNSCHEDULABLE: "cordoned", ReasonCode.UNTOLERATED_TAINT: "tainted"}
# Nodes that PreFilter excluded have no plugin name. Out-of-tree plugins run last.
_FILTER_ORDER = {name: index for index, name in enumerate(["", *DEFAULT_MULTI_POINT])}


def explain_pending(cycle: Cycle) -> Cause:
    """Explain in full why an attempt found no node. Call it after Filter."""
    if not len(cycle.snapshot):
        return Cause("the cluster has no nodes")
    if feature := cycle.unsupported_feature:
        return Cause(f"**Podium does not simulate {feature}**", "It may or may not fit in the real cluster.")
    if message := cycle.trace.diagnosis.pre_filter_message:
        return diagnose_pre_filter(cycle, message)
    diagnosis = diagnose_pending(cycle)
    if diagnosis is None:
        counts = [f"{text} ({nodes:,})" for text, nodes in count_reasons(cycle.trace.rejections).items()]
        return Cause("no node passed the filters", f"Reasons: {list_some(counts)}." if counts else "")
    if _needs_contrast(diagnosis):
        return _explain_groups(cycle, diagnosis)
    return (_explain_eligible if diagnosis.has_eligible_nodes else _explain_ineligible)(cycle, diagnosis)


def summarize_pending(cycle: Cycle) -> str:
    """Return a short explanation of why the pod is Pending, naming the closest nodes if a few stand out."""
    cause, closest = explain_pending(cycle), find_closest_nodes(cycle)
    verdict = "was not evaluated" if cycle.unsupported_feature else "is unschedulable"
    text = join_sentences(f"`{cycle.pod.key}` {verdict}: {cause.clause}.", cause.more).replace("**", "")
    rows = [cycle.snapshot.row_of[name] for name in closest]
    shared = [one.reason.summary or one.plugin for one in find_failures(cycle) if one.rows[rows].all()]
    if len(shared) > 1:  # Resolving the cause alone would not be enough.
        return f"{text} Closest: {list_names(closest)} ({', '.join(shared)})."
    if len(closest) <= min(_MAX_NAMED, len(cycle.snapshot) - 1) and any(f"`{name}`" not in text for name in closest):
        return f"{text} Closest: {list_names(closest)}."
    return text


def _needs_contrast(diagnosis: PendingDiagnosis) -> bool:
    """Return whether counting the nodes by failure would hide the cause, because a few nodes come much closer than the
    rest, or because a plugin reports another reason in its place.
    """
    groups = [group for group in diagnosis.cover.groups if (group.rows & diagnosis.rows).any()]
    if not union_rows(diagnosis.deciding, len(diagnosis.rows))[diagnosis.rows].all():
        return True
    if groups[0].constraint.reason.code is not diagnosis.deciding[0].reason.code:
        return True
    return len(diagnosis.deciding) > 1 and len({group.level for group in groups}) > 1


def _explain_groups(cycle: Cycle, diagnosis: PendingDiagnosis) -> Cause:
    first = diagnosis.cover.groups[0]
    others = [failure for failure in diagnosis.failures if not any(failure is item for item in diagnosis.deciding)]
    resource = first.constraint.reason.resource
    detail = _describe_remaining(cycle, others, first.rows)
    clause = describe_groups(cycle, diagnosis.cover.groups, is_emphasized=True)
    return Cause(clause, detail=detail, resource="" if resource == PODS else resource)


def _describe_each(cycle: Cycle, parts: list[FilterFailure]) -> str:
    return join_words([f"{part.node_count:,} {describe_failure(cycle, part)}" for part in parts])


def _explain_parts(cycle: Cycle, parts: list[FilterFailure], noun: str) -> Cause:
    total = sum(part.node_count for part in parts)
    if len(parts) > 1:
        clause = f"of the {total:,} {noun}, {_describe_each(cycle, parts)}"
    else:
        subject = {1: describe_nodes(cycle, parts[0].rows), 2: f"both {noun}"}.get(total, f"all {total:,} {noun}")
        clause = f"{subject} **{describe_failure(cycle, parts[0])}**"
    return Cause(clause, detail=_explain_counts(cycle, parts))


def _explain_eligible(cycle: Cycle, diagnosis: PendingDiagnosis) -> Cause:
    rows = diagnosis.rows
    parts = assign_nodes(diagnosis.deciding, rows)
    first = parts[0]
    cause = call_hook(cycle, first.plugin, "diagnose_failure", first) if len(parts) == 1 else None
    cause = cause or _explain_parts(cycle, parts, "nodes" if rows.all() else "eligible nodes")
    others = [
        describe_failure(cycle, one.restrict(rows))
        for one in diagnosis.failures
        if one.rows[rows].all() and (one.plugin, one.reason.code) != (first.plugin, first.reason.code)
    ]
    also = f"In addition, {first.inflect('it', 'all of them')} {join_words(others)}." if others else ""
    resources = {part.reason.resource for part in parts} - {PODS}
    scarcest = find_scarcest([one for one in list_capacities(cycle) if one.resource in resources], rows)
    detail = join_sentences(also, cause.detail, _describe_ineligible(cycle, diagnosis))
    return Cause(cause.clause, cause.more, detail, cause.resource or scarcest)


def _describe_ineligible(cycle: Cycle, diagnosis: PendingDiagnosis) -> str:
    """Describe the ineligible nodes that have capacity for the pod or, if none has, all of them."""
    if diagnosis.rows.all():
        return ""
    static, dynamic = partition_failures(diagnosis.failures)
    spare = ~union_rows(dynamic, len(diagnosis.rows))
    parts = assign_nodes(static, spare if spare.any() else ~diagnosis.rows)
    nodes = sum(part.node_count for part in parts)
    capacity = f"{'has' if nodes == 1 else 'have'} capacity but " if spare.any() else ""
    why = describe_failure(cycle, parts[0]) if len(parts) == 1 else f"are not eligible: {_describe_each(cycle, parts)}"
    return join_sentences(f"{count(nodes, 'other node')} {capacity}{why}.", _explain_counts(cycle, parts))


def _explain_ineligible(cycle: Cycle, diagnosis: PendingDiagnosis) -> Cause:
    rows, required = diagnosis.rows, read_requirements(cycle.pod.shape.required_node_affinity)
    parts = assign_nodes(diagnosis.deciding, rows)
    first, selector = parts[0], f"matching {required.text or 'its node selector'}"
    others = [one for one in diagnosis.failures if not any(one is failure for failure in diagnosis.deciding)]
    detail = _describe_remaining(cycle, others, rows)
    if first.reason.code is ReasonCode.NODE_AFFINITY:
        if any(name not in cycle.snapshot.row_of for name in required.names):
            detail = ""
    elif rows.sum() == 1 and not rows.all():
        node, why = cycle.snapshot.names[int(rows.argmax())], describe_failure(cycle, first)
        subject = (
            f"node affinity requires `{node}`, which" if required.names else f"the only node {selector} (`{node}`)"
        )
        return Cause(f"{subject} **{why}**", detail=detail)
    elif (eligible := first.restrict(rows & ~union_rows(partition_failures(others)[0], len(rows)))).node_count:
        first = eligible
    cause = call_hook(cycle, first.plugin, "diagnose_failure", first) if len(parts) == 1 else None
    cause = cause or _explain_parts(cycle, parts, "nodes" if rows.all() else f"nodes {selector}")
    return Cause(cause.clause, cause.more, join_sentences(cause.detail, detail), cause.resource)


def _describe_remaining(cycle: Cycle, others: list[FilterFailure], rows: BoolArray) -> str:
    """Describe whether any of the `others` failures, which are not the main cause, also reject the nodes in `rows`."""
    passing = rows & ~union_rows(others, len(rows))
    nodes, total = int(passing.sum()), int(rows.sum())
    if nodes == total:
        return f"Nothing else rules out {'that node' if total == 1 else 'these nodes'}."
    if nodes > _MAX_NAMED or (nodes and rows.all()):
        return f"Nothing else rules out {nodes:,} of the {count(total, 'node')}."
    if nodes:
        return f"Nothing else rules out {list_names(compress(cycle.snapshot.names, passing))}."
    parts = assign_nodes(others, rows)
    if len(parts) == 1:
        return f"In addition, {parts[0].inflect('it', 'all of them')} {describe_failure(cycle, parts[0])}."
    return f"In addition, {_describe_each(cycle, parts)}."


def _explain_counts(cycle: Cycle, parts: list[FilterFailure]) -> str:
    """Explain why kube-scheduler's message has other counts for these nodes, if it does."""
    groups = list(cycle.trace.diagnosis.all_groups())
    reported = sum(
        int(part.rows[rows].sum())
        for part in parts
        for status, rows in groups
        if part.plugin in (status.plugin, NOMINATED)
    )
    earlier = sum(part.node_count for part in parts) - reported
    if not earlier:
        return ""
    if len(parts) > 1 or not reported:
        return "The scheduler's counts differ because only the first failing plugin is reported for each node."
    return f"The scheduler reports this reason for only {reported:,} of them: {earlier:,} failed an earlier filter."


def sort_rejections(refusals: Iterable[RejectedNodes]) -> list[RejectedNodes]:
    """Sort the rejections of a stored decision: last filter first, then by number of nodes.

    A decision holds only each node's first failure. The last filter rejected every node that reached it, while each
    earlier one let some pass, so no other can be the sole cause.
    """
    return sorted(
        merge_rejections(refusals), key=lambda one: (-_FILTER_ORDER.get(one.plugin, len(_FILTER_ORDER)), -one.count)
    )


def count_reasons(refusals: Iterable[RejectedNodes]) -> Counter[str]:
    """Count the rejected nodes by reason, with the last filter's first. Different taints count as one reason."""
    reasons = [(one.decode_reason(), one.count) for one in sort_rejections(refusals)]
    taints = {reason for reason, _ in reasons if reason.code is ReasonCode.UNTOLERATED_TAINT}
    counts: Counter[str] = Counter()
    for reason, nodes in reasons:
        counts["untolerated taints" if len(taints) > 1 and reason in taints else reason.summary] += nodes
    return counts


def summarize_rejections(refusals: Sequence[RejectedNodes], nodes: int, pod: Pod) -> str:
    """Summarize sorted rejections: `Insufficient cpu on all 6 eligible nodes (requests 11 CPU)`."""
    if not refusals:
        return ""
    first, *rest = refusals
    reason, notes = first.decode_reason(), []
    codes = dict.fromkeys(one.decode_reason().code for one in rest)
    if reason.resource and (amount := pod_requests(pod).get(reason.resource)):
        notes.append(
            f"requests {format_compared(reason.resource, amount)[0]}{' CPU' if reason.resource == CPU else ''}"
        )
    if reason.code is ReasonCode.NODE_AFFINITY:
        if required := read_requirements(RequiredNodeAffinity.of(pod)).text:
            notes.append(f"requires {required.replace('`', '')}")
        if codes and codes.keys() <= _NODE_STATES.keys():  # The selected nodes may be among these.
            notes.append(f"the rest are {' or '.join(_NODE_STATES[code] for code in codes)}")
    excluding = INELIGIBLE_CODES | {ReasonCode.EXCLUDED_BY_PRE_FILTER}
    eligible = nodes - sum(one.count for one in rest if one.decode_reason().code in excluding)
    if sum(one.count for one in refusals) > nodes and any(one.reason == _OLDER_AFFINITY for one in rest):
        eligible = nodes  # 1.16 gives a node this reason together with others
    if first.count == nodes:
        where = f" on all {count(nodes, 'node')}" if nodes > 1 else ""
    elif first.count == eligible and reason.code not in excluding:
        where = f" on all {eligible:,} eligible nodes" if eligible > 1 else " on the only eligible node"
    else:
        where = f" on {first.count:,} of {count(nodes, 'node')}"
    return capitalize(reason.summary) + where + (f" ({'; '.join(notes)})" if notes else "")
