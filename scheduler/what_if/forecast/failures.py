"""Words the failures of a forecast: the workloads that end short of pods, and what blocks the edit."""

from collections import Counter
from collections.abc import Iterator
from enum import Enum

from scheduler.analysis.caveats import Level, select_level
from scheduler.analysis.health import describe_short
from scheduler.analysis.lost_nodes import name_lost_zone
from scheduler.analysis.workloads import find_top_owner, list_short_workloads, summarize_workloads
from scheduler.engine.formatting import count, format_name, list_objects, list_some
from scheduler.engine.objects import ObjectKey
from scheduler.engine.objects.base import get_controller
from scheduler.what_if.edit_outcome import has_only_cuts, list_failing_rows, looks_whole
from scheduler.what_if.forecast.clauses import name_pods
from scheduler.what_if.forecast.pairs import RunPair
from scheduler.what_if.result import WorkloadResult, list_harmed
from scheduler.what_if.tense import Tense

_IN_REAL_CLUSTER = " in a real cluster"
"""Ends a clause about what the run itself does not show, which therefore never becomes a fact."""
_MAX_NAMED = 2


class PodEnd(Enum):
    """How a failing bare pod ends, as a predicate before the run and after it."""

    PENDING = "would stay Pending", "stayed Pending"
    STOPPED = "would not run", "stopped running"
    UNPLACED = "would never get a node", "never got a node"
    REJECTED = (f"would not run{_IN_REAL_CLUSTER}",) * 2


def find_pod_end(pair: RunPair, row: WorkloadResult) -> PodEnd | None:
    """Return None for a workload."""
    if row.kind != "Pod":
        return None
    name = format_name(row.key)
    if pod := pair.edited.after.pod(name):
        if not pod.node_name:
            return PodEnd.PENDING
        if looks_whole(pair.assessment, row):
            return PodEnd.REJECTED
    return PodEnd.STOPPED if any(life.node for life in pair.edited.lives.track(name)) else PodEnd.UNPLACED


def group_failing_rows(pair: RunPair) -> list[list[WorkloadResult]]:
    """Return the rows of each clause: the first failing workload alone, other workloads, and pods that end alike."""
    rows = list_failing_rows(pair.assessment, pair.result)
    groups: dict[object, list[WorkloadResult]] = {}
    for row in rows:
        groups.setdefault(find_pod_end(pair, row) or row is rows[0], []).append(row)
    return list(groups.values())


def select_counted(pair: RunPair) -> list[ObjectKey]:
    """Return the harmed workloads if a failure's heading counts them, because they are too many to name."""
    harmed = list_harmed(pair.result.workloads) if pair.result.verdict == "fails" else []
    return harmed if len(harmed) > _MAX_NAMED else []


def list_failure_clauses(pair: RunPair, tense: Tense) -> list[str]:
    groups, clauses = group_failing_rows(pair), []
    if counted := select_counted(pair):
        short = len({*list_short_workloads(summarize_workloads(pair.edited.after).values()), *counted})
        zone = name_lost_zone(pair.edited.after) if pair.assessment.lost and short == len(counted) else ""
        shortfall = describe_short(short, len(counted), tense.inflect("be", short), zone)
        clauses.append(shortfall + _describe_preemption(pair, counted, tense))
        groups = [[row for row in rows if row.key not in counted] for rows in groups]
    for rows in filter(None, groups):
        clauses.append(
            _describe_group(pair, rows, tense) + _describe_preemption(pair, [row.key for row in rows], tense)
        )
    return [*clauses, _describe_blockers(pair, tense)] if pair.result.blockers else clauses


def _describe_preemption(pair: RunPair, owners: list[ObjectKey], tense: Tense) -> str:
    """Return the end of a clause about these workloads, or "" if none of their pods is preempted."""
    run = pair.edited
    victims = [pod for name, pod in run.disrupted.items() if run.victims.get(name) and get_controller(pod)]
    own = [pod.key for pod in victims if find_top_owner(run.after, pair.assessment.find_controller(pod)) in owners]
    if not own:
        return ""
    preemptors = list(dict.fromkeys(f"`{run.victims[name]}`" for name in own))
    verb = "preempted"
    if tense is not Tense.PAST:
        verb = "preempt" if preemptors[1:] else "preempts"
    whose = "their" if owners[1:] else "its"
    return f", after {list_some(preemptors, 1)} {verb} {len(own):,} of {whose} pods"


def _describe_group(pair: RunPair, rows: list[WorkloadResult], tense: Tense) -> str:
    first = rows[0]
    if end := find_pod_end(pair, first):
        return f"{name_pods(Counter(row.key for row in rows))} {end.value[tense is Tense.PAST]}"
    is_unseen = any(looks_whole(pair.assessment, row) for row in rows)
    tense, place = (Tense.CONDITIONAL, _IN_REAL_CLUSTER) if is_unseen and tense is Tense.PAST else (tense, "")
    name = f"`{format_name(first.key)}`"
    if rows[1:]:
        names = list_objects((row.key for row in rows), 2)
        return f"{names} {tense.inflect('be', len(rows))} short of pods{place}"
    if not first.is_short:
        return f"{name} {'did' if tense is Tense.PAST else 'would'} not finish this change{place}"
    was = pair.baseline.replicas.get(first.controller)
    was_short = was is not None and was.health.is_short and was.desired == first.desired
    is_unhelped = {first.key} == pair.assessment.edited_owners and was_short and 0 < first.before == first.after
    return f"{describe_ready_replicas(first, tense, 'still' if is_unhelped else '')}{place}"


def describe_ready_replicas(row: WorkloadResult, tense: Tense, adverb: str = "") -> str:
    verb = f"{tense.inflect('end', 1, adverb)} with" if tense is Tense.PAST else tense.inflect("have", 1, adverb)
    return f"`{format_name(row.key)}` {verb} {row.describe_replicas()}"


def _describe_blockers(pair: RunPair, tense: Tense) -> str:
    blockers = pair.result.blockers
    if has_only_cuts(pair.result):
        names = list_objects(blocker.key for blocker in blockers)
        return f"{names} {tense.inflect('lose')} more pods than {'their' if blockers[1:] else 'its'} strategy allows"
    titles = list_some((blocker.title for blocker in blockers), 2)
    if all(caveat.code == "eviction" for caveat in select_level(pair.result.caveats, Level.BLOCKER)):
        if all(blocker.key[0] == "Node" for blocker in blockers):
            nodes = list_objects((blocker.key for blocker in blockers), 2)
            return f"the drain of {nodes} {'did' if tense is Tense.PAST else 'would'} not start"
        return f"the drain {tense.inflect('be')} blocked by {titles}"
    return f"the edit would be blocked by {titles}{_IN_REAL_CLUSTER if tense is Tense.PAST else ''}"


def describe_causes(pair: RunPair, tense: Tense) -> Iterator[str]:
    """Yield sentences about the first failing workload and the first blocker."""
    for row in list_failing_rows(pair.assessment, pair.result)[:1]:
        if row.key in select_counted(pair):
            yield f"{describe_ready_replicas(row, tense)}."
        yield from _describe_cause(pair, row, tense)
    for blocker in pair.result.blockers[:1]:
        if (why := pair.assessment.staying.get(blocker.key)) is None:
            yield blocker.cause
        else:
            yield f"`{format_name(blocker.key)}` {tense.inflect('stay')} on `{blocker.node}`{why and ': '}{why}."


def _describe_cause(pair: RunPair, row: WorkloadResult, tense: Tense) -> Iterator[str]:
    name, end = format_name(row.key), find_pod_end(pair, row)
    if end is PodEnd.STOPPED and name in pair.edited.disrupted:
        preemptor = pair.edited.victims.get(name)
        fate = f"preempted by `{preemptor}`" if preemptor else "evicted"
        yield f"`{name}` {tense.inflect('be')} {fate}, and no controller {tense.inflect('recreate')} it."
    elif end is not PodEnd.UNPLACED:
        if not end and (pending := _count_pending(pair, row)):
            yield f"{count(pending, 'pod')} of `{name}` {tense.inflect('stay', pending)} Pending."
        yield f"At the end of the run: {row.explanation or row.cause}"  # the engine explains a state, in the present


def _count_pending(pair: RunPair, row: WorkloadResult) -> int:
    ends = (pair.assessment.counts.get(part.key) for part in row.controllers or [row])
    return sum(len(end.pending) for end in ends if end)
