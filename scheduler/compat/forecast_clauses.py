"""Deprecated: parts of a forecast's sentences. Use `scheduler.what_if.forecast.table` and `headlines`."""

from collections.abc import Iterator, Sequence
from enum import Enum
from itertools import groupby

from scheduler.compat.edit_run_outcome import list_failing_rows
from scheduler.engine.formatting import format_name
from scheduler.engine.objects import ObjectKey
from scheduler.what_if.edit_outcome import looks_whole
from scheduler.what_if.forecast.clauses import describe_effects
from scheduler.what_if.forecast.differences import Effect
from scheduler.what_if.forecast.headlines import describe_rows, group_rows
from scheduler.what_if.forecast.pairs import RunPair
from scheduler.what_if.forecast.table import get_table
from scheduler.what_if.forecast.wording import describe_blockers, describe_forecast, list_causes
from scheduler.what_if.result import Result, WorkloadResult, list_harmed
from scheduler.what_if.tense import Tense

_MAX_NAMED = 2


class PodEnd(Enum):
    """How a failing bare pod ends, as a predicate before the run and after it."""

    PENDING = "would stay Pending", "stayed Pending"
    STOPPED = "would not run", "stopped running"
    UNPLACED = "would never get a node", "never got a node"
    REJECTED = ("would not run in a real cluster",) * 2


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


def describe_ready_replicas(row: WorkloadResult, tense: Tense, adverb: str = "") -> str:
    verb = f"{tense.inflect('end', 1, adverb)} with" if tense is Tense.PAST else tense.inflect("have", 1, adverb)
    return f"`{format_name(row.key)}` {verb} {row.describe_replicas()}"


def list_failure_clauses(pair: RunPair, tense: Tense) -> list[str]:
    table = get_table(pair)
    clauses = [describe_rows(table, rows, tense) for rows in group_rows(table) if rows[0].is_harmed]
    return [*clauses, describe_blockers(pair, tense)] if pair.result.blockers else clauses


def describe_causes(pair: RunPair, tense: Tense) -> Iterator[str]:
    yield from list_causes(pair)


def explain_failure(pair: RunPair) -> str:
    return describe_forecast(pair).reason


def list_clauses(result: Result, effects: Sequence[Effect], tense: Tense) -> list[str]:
    return [describe_effects(list(alike), tense) for _, alike in groupby(effects, lambda effect: effect.fate)]


def _is_exhausted(pair: RunPair) -> bool:
    return pair.edited.is_exhausted or pair.without.is_exhausted


is_exhausted = property(_is_exhausted)
