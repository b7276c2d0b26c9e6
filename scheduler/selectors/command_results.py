"""Reads from the log what has happened since a command began, as the same table that a forecast has."""

from collections.abc import Sequence
from dataclasses import dataclass, field
from functools import partial
from typing import NamedTuple

from scheduler import store
from scheduler.analysis.partial_gangs import explain_gang
from scheduler.analysis.run_obstacles import explain_shortage
from scheduler.analysis.settling import Ending
from scheduler.analysis.workload_changes import WorkloadChange, is_updated, list_waiting
from scheduler.analysis.workloads import WorkloadSummary, summarize_workloads
from scheduler.engine.events import CycleFinished, Event, ObjectAdded, ObjectDeleted, ObjectUpdated
from scheduler.engine.formatting import join_sentences
from scheduler.engine.objects import ObjectKey, Pod
from scheduler.engine.simulation.fork import fork
from scheduler.engine.simulation.simulation import Simulation
from scheduler.models import Cluster
from scheduler.models.edit import Edit
from scheduler.selectors.end_causes import describe_waiting, join_causes
from scheduler.store.cache import LRUCache
from scheduler.what_if.assessment import explain_shortfall
from scheduler.what_if.edit_assessment import get_written_key
from scheduler.what_if.forecast.differences import Differences, Fate
from scheduler.what_if.forecast.headlines import group_rows
from scheduler.what_if.forecast.lives import PodLives
from scheduler.what_if.forecast.table import Row, Table, TableBuilder
from scheduler.what_if.result import WorkloadResult
from scheduler.what_if.unchecked import judge_edited

_MAX_EVENTS = 50_000  # as many as the timeline folds at once
_LOSSES = (Fate.PREEMPTED, Fate.EVICTED, Fate.UNPLACED)


class CommandResult(NamedTuple):
    """`cause` explains the table's first group. `updated` are the objects with a new spec.

    `unsimulated` is a sentence about the first written object on which no simulated controller acts.
    Unless the cluster `was_at_rest` before the command, the table also has what would have happened anyway.
    """

    table: Table
    cause: str
    unsimulated: str
    updated: frozenset[ObjectKey]
    was_at_rest: bool
    preempting_cycle: int | None


@dataclass
class _LoggedRun:
    after: Simulation
    lives: PodLives
    events: list[Event] = field(default_factory=list)


_results: LRUCache[tuple[store.Identity, int, int], CommandResult] = LRUCache(
    32, lambda result: sum(len(row.edited.pods) for row in result.table.rows if row.edited)
)


def load_command_result(cluster: Cluster, edits: Sequence[Edit], seq: int) -> CommandResult | None:
    """Compare the state at event `seq` with that before a command's `edits`. A very long run has no result."""
    if not edits or seq - edits[0].first_seq > _MAX_EVENTS:
        return None
    key = store.get_identity(cluster.pk), edits[0].first_seq, seq
    return _results.get_or_create(key, lambda: _read_result(cluster.pk, edits, seq))


def _read_result(cluster_id: int, edits: Sequence[Edit], seq: int) -> CommandResult:
    first_seq = edits[0].first_seq
    before, after = _copy_state(cluster_id, first_seq - 1), _copy_state(cluster_id, seq)
    events = list(store.events_in(cluster_id, store.clip_ranges(store.lineage(cluster_id, seq), first_seq - 1)))
    played = _LoggedRun(after, PodLives(before, after), events)
    for event in events:
        played.lives.observe(event)
    table = _build_table(_LoggedRun(before, PodLives(before, before)), played)
    written = _list_written(edits, events)
    cycles = (event.happening for event in events if isinstance(event.happening, CycleFinished))
    return CommandResult(
        table,
        cause=_explain_harm(after, next(iter(group_rows(table)), [])),
        unsimulated=next((caveat.shared_text for caveat in judge_edited(before, after, written)), ""),
        updated=frozenset(key for key in written if is_updated(before.cluster.get(*key), after.cluster.get(*key))),
        was_at_rest=_is_at_rest(before),
        preempting_cycle=next((cycle.number for cycle in cycles if cycle.decision.get("victims")), None),
    )


def _list_written(edits: Sequence[Edit], events: Sequence[Event]) -> list[ObjectKey]:
    own_seqs = {seq for edit in edits for seq in range(edit.first_seq, edit.last_seq + 1)}
    changes = (event.happening for event in events if event.seq in own_seqs)
    writes = (change for change in changes if isinstance(change, ObjectAdded | ObjectUpdated | ObjectDeleted))
    return [get_written_key(change) for change in writes if not getattr(change, "cause", "")]


def _is_at_rest(state: Simulation) -> bool:
    """An import's controllers start with its first run, and then create the pods that it lacks."""
    if state.open_cycle is not None or not Ending(state).is_reached(state):
        return False
    return state.settings.controllers or not any(summary.missing for summary in summarize_workloads(state).values())


def _copy_state(cluster_id: int, seq: int) -> Simulation:
    with store.reading(cluster_id, seq) as state:
        return fork(state)


def _build_table(unplayed: _LoggedRun, played: _LoggedRun) -> Table:
    differences, builder = Differences(unplayed, played, (), ()), TableBuilder(unplayed, played)
    lives = [life for namesakes in played.lives.by_name.values() for life in namesakes]
    completed = {life.owner for life in lives if life.cause == "completed"}
    effects = [
        effect for effect in differences.effects if effect.fate is not Fate.UNREADY or effect.owner not in completed
    ]
    deleted = {life.owner for life in lives if life.cause == ""}
    builder.add_effects(effects, differences, deleted)
    for row in builder.rows.values():
        if _is_harmed(row):
            builder.add_verdict(WorkloadResult(*row.owner, 0, 0, 0, is_harmed=True))
    return builder.finish()


def _is_harmed(row: Row) -> bool:
    if row.edited is None:
        return row.owner[0] == "Pod" and any(effect.fate in _LOSSES for effect in row.effects)
    before = row.without or WorkloadSummary(row.owner)
    has_more_waiting = len(list_waiting(row.edited)) > len(list_waiting(before))
    return has_more_waiting or WorkloadChange(before, row.edited).is_harmed


def _explain_missing(state: Simulation, end: WorkloadSummary) -> str:
    return explain_shortage(state, end) or (explain_shortfall(state, end.key, end).explanation if end.members else "")


def _explain_harm(state: Simulation, rows: list[Row]) -> str:
    ends = [row.edited for row in rows if row.is_harmed and row.edited and not row.preemptions]
    if not ends:
        return ""
    if gang := explain_gang(state, ends[0].pods):
        return gang
    if not ends[0].pending:
        return join_causes([(end.key, end) for end in ends], partial(_explain_missing, state))
    pods = [pod for end in ends for pod in sorted(end.pending, key=_read_creation_time, reverse=True)]
    cause = describe_waiting(state, pods)
    if ends[0].key[0] == "Pod":
        return cause
    whose = "their" if ends[1:] else "its"
    return join_sentences(f"{len(pods):,} of {whose} pods {'are' if pods[1:] else 'is'} Pending.", cause)


def _read_creation_time(pod: Pod) -> str:
    return pod.metadata.creation_timestamp or ""
