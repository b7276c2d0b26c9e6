"""Pruning a mirror's history: the start of its log is replaced by a summary that gives the same state.

Later events keep their numbers, so permalinks stay valid. A branch has its own copy of the log and is not affected.
"""

from collections.abc import Iterator
from typing import NamedTuple

import msgspec
from django.db import transaction
from django.db.models import Exists, OuterRef, Value
from django.db.models.functions import Concat

from scheduler import store
from scheduler.engine import events
from scheduler.engine.queue.entry import NOWHERE
from scheduler.engine.simulation.codec import codec
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.moves import OBSERVED
from scheduler.models import Checkpoint, Cluster, Event, KubeObject, Node, Pod, Profile
from scheduler.models.mirror import Mirror
from scheduler.services.analyses.what_if_tasks import end_pruned_jobs
from scheduler.services.writing import log
from scheduler.services.writing.projection import Changes
from scheduler.services.writing.projection.rebuild import read_changes
from scheduler.services.writing.projection.tables import table_of
from scheduler.services.writing.sql import execute_many
from scheduler.store.size import HistorySize, measure_checkpoints, measure_events, read_size

BRANCH_EVENTS = 20_000  # of a mirror's history, which can have millions
_PRUNED_TO = 0.9  # of the limit, so that the summary is not rewritten after every change
_MAX_PRUNED_EVENTS = 200_000  # in one transaction, for which other writers on SQLite wait


class Summary(NamedTuple):
    """Synthetic events that replace a log up to event `seq` and give the same state, with
    a checkpoint of that state.
    """

    seq: int
    entries: list[events.Event]
    checkpoint: bytes

    def save(self, cluster_id: int) -> None:
        log.append(cluster_id, self.entries)
        store.checkpoint_save(cluster_id, self.seq, self.checkpoint)


def prune_history(cluster_id: int, before_us: int) -> int:
    """Drop a mirror's history up to `before_us`. Return the oldest remaining event number, or
    0 if nothing was dropped.
    """
    summary = _summarize_until(cluster_id, before_us)
    if summary is None:
        return 0
    with transaction.atomic():
        Cluster.objects.lock().only("pk").get(pk=cluster_id)  # no branch copies the log meanwhile
        store.check_retained(cluster_id, summary.seq)
        size = _load_size(cluster_id)
        dropped = measure_events(cluster_id, size.first_seq, min(size.seq, summary.seq)) if size else 0
        Event._base_manager.filter(cluster_id=cluster_id, seq__lte=summary.seq).delete()
        Checkpoint.objects.filter(cluster_id=cluster_id, seq__lte=summary.seq).delete()
        summary.save(cluster_id)
        _renumber_rows(cluster_id, Changes.of(summary.entries), summary.seq)
        if size is not None:
            _save_size(cluster_id, summary.seq, max(size.seq, summary.seq), size.event_bytes - dropped)
    end_pruned_jobs(cluster_id, summary.seq)
    return summary.seq


def limit_history(cluster_id: int) -> HistorySize | None:
    """Measure a mirror's history, and drop the oldest part while it is above its limit.

    Return the size that is left, or None if the mirror is not complete yet.
    """
    mirror = Mirror.objects.get(pk=cluster_id)
    if mirror.synced is None:
        return None
    size = _update_size(cluster_id)
    if mirror.max_bytes is None or size.total <= size.raise_limit(mirror.max_bytes):
        return size
    while mirror.max_bytes and (excess := size.total - int(_PRUNED_TO * size.raise_limit(mirror.max_bytes))) > 0:
        if not prune_history(cluster_id, _find_cut_time(cluster_id, size, excess)):
            break
        size = _update_size(cluster_id)
        mirror.refresh_from_db(fields=["max_bytes"])  # a mistyped limit may have been corrected
    return size


def _find_cut_time(cluster_id: int, size: HistorySize, excess: int) -> int:
    """Return the time up to which the history takes `excess` bytes, or an earlier one if that is a lot of events."""
    seq, last = size.first_seq, min(size.seq, size.first_seq + _MAX_PRUNED_EVENTS)
    step = max(1, (last - seq) // 200)
    while excess > 0 and seq < last:
        after, seq = seq, min(seq + step, last)
        excess -= measure_events(cluster_id, after, seq) + measure_checkpoints(cluster_id, after, seq)
    return store.read_time(cluster_id, seq) or 0


def _update_size(cluster_id: int) -> HistorySize:
    """Add the events since the last measurement to the stored size."""
    first, head, known = store.find_creation_seq(cluster_id), store.identity_of(cluster_id)[1], _load_size(cluster_id)
    if known is None:
        return _save_size(cluster_id, first, head, measure_events(cluster_id, first, head))
    if known.seq >= head:
        return known
    added = measure_events(cluster_id, known.seq, head)
    return _save_size(cluster_id, known.first_seq, head, known.event_bytes + added, known.base_bytes)


def _load_size(cluster_id: int) -> HistorySize | None:
    """Return the stored size, unless the history has been pruned without updating it, as earlier releases do."""
    size = read_size(Mirror.objects.get(pk=cluster_id))
    return size if size is not None and size.first_seq == store.find_creation_seq(cluster_id) else None


def _save_size(cluster_id: int, first: int, seq: int, event_bytes: int, base_bytes: int = 0) -> HistorySize:
    base_bytes = base_bytes or measure_events(cluster_id, 0, first) + measure_checkpoints(cluster_id, 0, first)
    size = HistorySize(first, seq, base_bytes, event_bytes, measure_checkpoints(cluster_id, first, seq))
    Mirror.objects.filter(pk=cluster_id).update(size=msgspec.to_builtins(size))
    return size


def summarize_for_branch(cluster_id: int, seq: int) -> Summary | None:
    """Summarize the older part of a mirror's log, which a branch at `seq` does not copy. Return None if it
    copies all.
    """
    rows = Event.objects.filter(cluster_id=cluster_id, seq=seq - BRANCH_EVENTS)
    at_us = rows.values_list("at_us", flat=True).first()
    return None if at_us is None else _summarize_until(cluster_id, at_us - 1)


def _summarize_until(cluster_id: int, at_us: int) -> Summary | None:
    """Summarize a mirror's log up to time `at_us`. Return None for other clusters, or if the
    log would not get shorter.
    """
    if not Mirror.objects.filter(pk=cluster_id, synced__isnull=False).exists():
        return None
    seq = store.find_seq_at(cluster_id, at_us)  # the events of a change share their time, so no cycle is cut
    if seq == store.find_creation_seq(cluster_id):
        return None
    _, simulation = store.borrow(cluster_id, seq)
    entries = list(_summarize(simulation, read_changes(cluster_id, simulation)))
    if len(entries) > seq:
        return None
    numbered = [events.Event(number, *entry) for number, entry in enumerate(entries, seq - len(entries) + 1)]
    return Summary(seq, numbered, codec.encode_checkpoint(simulation))


def _summarize(state: Simulation, changes: Changes) -> Iterator[tuple[int, events.EventPayload]]:
    """Yield (time, event payload) pairs that recreate `state`.

    Unlike a checkpoint, they hold whole manifests and stay readable after an upgrade.
    """
    settings = msgspec.to_builtins(state.settings)
    yield state.start_us, events.ClusterCreated(state.name, state.seed, state.start_us, state.configuration, settings)
    for (kind, _, _), stored in changes.objects.items():
        yield stored.created_us, events.ObjectAdded(kind, stored.manifest)
    for queued in state.queue:
        yield state.now_us, events.PodMoved(queued.key, NOWHERE, queued.place, OBSERVED, "", queued.entry)
    tally = list(msgspec.to_builtins(state.tally.dump()))
    yield state.now_us, events.HistoryPruned(state.last_cycle, tally, state.messages)


def _renumber_rows(cluster_id: int, summary: Changes, seq: int) -> None:
    """Update each row's `changed_seq` to refer to the summary's events, so that the tables still match the
    pruned log.
    """
    updates: dict[str, list[tuple[object, ...]]] = {}
    for (kind, namespace, name), stored in summary.objects.items():
        table = table_of(kind)
        key = {"name": name} | ({} if table is Node else {"namespace": namespace})
        key |= {"kind": kind} if table is KubeObject else {}
        where = " AND ".join(f"{column} = %s" for column in ("cluster_id", *key))
        statement = f"UPDATE {table._meta.db_table} SET changed_seq = %s WHERE changed_seq <= %s AND {where}"
        changed = summary.pods[namespace, name]["changed_seq"] if table is Pod else stored.seq
        updates.setdefault(statement, []).append((changed, seq, cluster_id, *key.values()))
    for statement, parameters in updates.items():
        execute_many(statement, parameters)
    Profile._base_manager.filter(cluster_id=cluster_id, changed_seq__lte=seq).update(
        changed_seq=summary.configuration_seq
    )
    object_key = Concat(Value("Pod/"), OuterRef("namespace"), Value("/"), OuterRef("name"))
    cycles = Event.objects.filter(cluster_id=cluster_id, object_key=object_key).exclude(cycle=None)
    Pod._base_manager.filter(~Exists(cycles), cluster_id=cluster_id, queue="", attempts__gt=0).update(attempts=0)
