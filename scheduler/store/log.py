"""Frequent read queries on a cluster's event log.

They use plain SQL because a step runs about twenty of them, and the ORM takes longer to build each than to run it.
"""

from bisect import bisect_right
from collections.abc import Iterator, Sequence
from itertools import compress
from typing import Any, Literal, NamedTuple

import msgspec
from django.db import connection

from scheduler.engine.errors import Refused
from scheduler.engine.events import Event as Happened
from scheduler.engine.events import parse_subject_key
from scheduler.engine.objects import ObjectKey
from scheduler.engine.simulation.codec import codec
from scheduler.models import Checkpoint, Cluster, Event
from scheduler.models.edit import Edit
from scheduler.store import step_references
from scheduler.store.pool import Identity
from scheduler.store.queries import format_placeholders, read_rows, read_rows_once
from scheduler.store.recalled import get_recalled, recall_rows, remember
from scheduler.store.summary import LogSummary, get_summary, load_summary

CHUNK = 2_000
KEYS = 500  # parameters of a query
_FEW_EVENTS = 500  # more than most steps have; all questions about their objects share one query
_OBJECT_EVENTS = ("ObjectAdded", "ObjectUpdated", "ObjectPatched", "ObjectDeleted")
_LOG = f"FROM {Event._meta.db_table} WHERE cluster_id = %s"
_WITHIN = "seq > %s AND seq <= %s"
_CHECKPOINTS = f"FROM {Checkpoint._meta.db_table} WHERE cluster_id = %s"


class Pruned(Refused, LookupError):  # noqa: N818 - named like its base
    """Raised when the requested event is older than the retained history."""


class UnreadableEvent(LookupError, ValueError):  # noqa: N818 - reads as a sentence
    """Raised when event `seq` is missing from the log, or is damaged."""

    def __init__(self, seq: int, message: str) -> None:
        super().__init__(message)
        self.seq = seq


class EventRange(NamedTuple):
    """A range of event numbers: after < seq ≤ last."""

    after: int
    last: int


class EventRow(NamedTuple):
    """An event as read from the `Event` table, with its payload as a plain dictionary."""

    seq: int
    at_us: int
    kind: str
    object_key: str
    cycle: int | None
    payload: dict[str, Any]


def identity_of(cluster_id: int) -> tuple[Identity, int]:
    """Return the cluster's cache key (id and creation time) and latest event number. Raises `Cluster.DoesNotExist`."""
    summary = load_summary(cluster_id)
    return _build_identity(summary), summary.head


def get_identity(cluster_id: int) -> Identity:
    """Return the cluster's cache key. Raises `Cluster.DoesNotExist`."""
    return _build_identity(get_summary(cluster_id))


def clip_seq(cluster_id: int, seq: int) -> int:
    """Return `seq`, or the latest event if the log does not reach it yet."""
    return min(seq, get_summary(cluster_id, seq).head)


def is_mirror(cluster_id: int) -> bool:
    return get_summary(cluster_id).is_mirror


def _build_identity(summary: LogSummary) -> Identity:
    if summary.created is None:
        raise Cluster.DoesNotExist(f"Cluster {summary.cluster_id} not found.")
    return summary.cluster_id, summary.created


def resolve_seq(cluster_id: int, seq: int | None) -> tuple[Identity, int]:
    """Return the cluster's cache key, and `seq` or else its latest event. Raises `LookupError` for a missing event."""
    if seq is None:
        summary = load_summary(cluster_id)
        seq = summary.head
    else:
        summary = get_summary(cluster_id, seq)
    identity = _build_identity(summary)
    if not 0 < seq <= summary.head:
        raise LookupError(f"Event {seq} not found: the latest event is {load_summary(cluster_id).head}.")
    return identity, seq


def events_between(cluster_id: int, after: int, last: int) -> Iterator[Happened]:
    """Yield the events with after < seq ≤ last, in order. Raises `UnreadableEvent`."""
    return events_in(cluster_id, [EventRange(after, last)])


def events_in(cluster_id: int, stretches: Sequence[EventRange]) -> Iterator[Happened]:
    """Yield the events in the given ascending ranges of event numbers. Nearby ranges share a query."""
    statement = f"SELECT seq, at_us, version, kind, payload {_LOG} AND {_WITHIN} ORDER BY seq"
    recalled = get_recalled(cluster_id, stretches[-1].last) if stretches else None
    rows: dict[Any, tuple[Any, ...]] = recalled or {}
    for stretch in stretches:
        for seq in range(stretch.after + 1, stretch.last + 1):
            if seq not in rows:
                found = read_rows(statement, cluster_id, seq - 1, min(seq - 1 + CHUNK, stretches[-1].last))
                rows = {row[0]: row for row in found}
                remember(recalled, found, rows)
            if seq not in rows:
                raise UnreadableEvent(seq, f"The log of cluster {cluster_id} has no event {seq}.")
            _, at_us, version, kind, payload = rows[seq]
            try:
                fields = msgspec.json.decode(payload)
                if version == step_references.VERSION:
                    version, fields = 1, expand_payload(cluster_id, fields)
                event = codec.event_from_row(seq, at_us, version, kind, fields)
            except (LookupError, TypeError, ValueError) as error:
                raise UnreadableEvent(seq, f"Event {seq} ({kind}) cannot be read: {error}.") from error
            yield event


def expand_payload(cluster_id: int, payload: dict[str, Any]) -> dict[str, Any]:
    """Return a payload of version 2 as it is in version 1, without references."""
    return step_references.StepReferences(Event.objects.filter(cluster_id=cluster_id)).expand_payload(payload)


def newest_of_kind(cluster_id: int, kind: str, after: int, last: int, limit: int = 1) -> list[EventRow]:
    """Return the last `limit` events of a kind with after < seq ≤ last, newest first."""
    which = f"{_WITHIN} AND kind = %s ORDER BY seq DESC LIMIT %s"
    return _query_events(cluster_id, last, which, after, last, kind, limit)


def list_object_names(
    cluster_id: int, stretches: Sequence[EventRange], kind: str, object_kind: str
) -> list[tuple[int, str]]:
    """Return the number and the object's name of each event of a `kind` about an object of a kind, in order."""
    if stretches[-1].last - stretches[0].after <= _FEW_EVENTS:
        changes = list_object_changes(cluster_id, stretches, [object_kind])
        return [(seq, key[2]) for seq, own_kind, key in changes if own_kind == kind]
    # SQLite uses the index of the keys only for a range, and if `+` hides the other columns from its planner.
    # PostgreSQL's collations may order that range in another way.
    if connection.vendor == "sqlite":
        which = "+seq > %s AND +seq <= %s AND +kind = %s AND object_key > %s AND object_key < %s"
        keys = [f"{object_kind}/", f"{object_kind}0"]
    else:
        which, keys = f"{_WITHIN} AND kind = %s AND object_key LIKE %s", [f"{object_kind}/%"]
    return [(seq, key.split("/", 2)[2]) for seq, _, key in _query_ranges(cluster_id, stretches, which, kind, *keys)]


def list_object_changes(
    cluster_id: int, stretches: Sequence[EventRange], object_kinds: Sequence[str]
) -> list[tuple[int, str, ObjectKey]]:
    """Return the number, kind and object of each event that changed more than the status of such an object."""
    kinds = format_placeholders(_OBJECT_EVENTS)
    which = f"{_WITHIN} AND kind IN {kinds} AND (kind <> 'ObjectPatched' OR payload LIKE %s OR payload LIKE %s)"
    parameters = [*_OBJECT_EVENTS, '%"spec"%', '%"metadata"%']
    if stretches[-1].last - stretches[0].after > _FEW_EVENTS:
        which += f" AND ({' OR '.join(['object_key LIKE %s'] * len(object_kinds))})"
        parameters += [f"{kind}/%" for kind in object_kinds]
    elif _are_known_to_change_no_object(cluster_id, stretches):
        return []
    prefixes = tuple([f"{kind}/" for kind in object_kinds])
    rows = _query_ranges(cluster_id, stretches, which, *parameters)
    return [(seq, kind, parse_subject_key(key)) for seq, kind, key in rows if key.startswith(prefixes)]


def _are_known_to_change_no_object(cluster_id: int, stretches: Sequence[EventRange]) -> bool:
    """Return whether `events_in` has kept all these events, and none is about an object. That spares a query."""
    rows = get_recalled(cluster_id, stretches[-1].last) or {}
    kinds = {rows[seq][3] if seq in rows else "" for after, last in stretches for seq in range(after + 1, last + 1)}
    return kinds.isdisjoint(("", *_OBJECT_EVENTS))


def _query_ranges(
    cluster_id: int, stretches: Sequence[EventRange], which: str, *parameters: str
) -> list[tuple[Any, ...]]:
    """Return the number, kind and object key of the matching events, in order. One query also reads the gaps.

    The first two parameters of `which` are the bounds of `seq`.
    """
    statement, last = f"SELECT seq, kind, object_key {_LOG} AND {which}", stretches[-1].last
    rows = sorted(read_rows_once(statement, cluster_id, stretches[0].after, last, *parameters))
    if len(stretches) == 1:
        return rows
    return [row for row in rows if any(part.after < row[0] <= part.last for part in stretches)]


def find_unchanged_seq(cluster_id: int, seq: int) -> int:
    """Return an event up to `seq` after which only the queues and the clock have changed."""
    floor = seq - seq % CHUNK
    is_quiet = "kind IN ('PodMoved', 'CycleStarted', 'PhaseReached', 'ClockAdvanced') OR outcome = 'unschedulable'"
    rows = read_rows(
        f"SELECT seq {_LOG} AND {_WITHIN} AND NOT ({is_quiet}) ORDER BY seq DESC LIMIT 1", cluster_id, floor, seq
    )
    return int(rows[0][0]) if rows else floor


def find_last_binding(cluster_id: int, after: int, last: int) -> int:
    """Return the last event with after < seq ≤ last that ended a cycle with a binding, or 0."""
    is_bound = "outcome > '' AND outcome = 'bound'"  # the index has the first condition
    statement = f"SELECT MAX(seq) {_LOG} AND {_WITHIN} AND {is_bound}"
    return int(recall_rows(cluster_id, last, statement, cluster_id, after, last)[0][0] or 0)


def read_cluster_column(cluster_id: int, column: Literal["name", "seq", "snapshot_seq"]) -> Any:
    """Raises `Cluster.DoesNotExist`."""
    read = read_rows_once if column == "snapshot_seq" else read_rows
    rows = read(f"SELECT {column} FROM {Cluster._meta.db_table} WHERE id = %s", cluster_id)
    if not rows:
        raise Cluster.DoesNotExist(f"Cluster {cluster_id} not found.")
    return rows[0][0]


def count_forecasts_by_cluster(cluster_ids: Sequence[int]) -> dict[int, int]:
    """Count the saved forecasts of the clusters that have any."""
    which = f"cluster_id IN {format_placeholders(cluster_ids)} AND forecast IS NOT NULL GROUP BY cluster_id"
    return dict(read_rows(f"SELECT cluster_id, COUNT(*) FROM {Edit._meta.db_table} WHERE {which}", *cluster_ids))


def read_time(cluster_id: int, seq: int) -> int | None:
    """Return the virtual time of an event in µs, or None if the log lacks it."""
    return read_times(cluster_id, [seq]).get(seq)


def read_times(cluster_id: int, seqs: Sequence[int]) -> dict[int, int]:
    recalled = get_recalled(cluster_id, max(seqs, default=0))
    known = recalled or {}
    times = {seq: row[1] for seq in seqs if (row := known.get(seq) or known.get(("time", seq)))}
    missing = [seq for seq in seqs if seq not in times] if times else seqs
    for first in range(0, len(missing), KEYS):
        part = missing[first : first + KEYS]
        rows = read_rows(f"SELECT seq, at_us {_LOG} AND seq IN {format_placeholders(part)}", cluster_id, *part)
        remember(recalled, rows, {("time", row[0]): row for row in rows})
        times.update(rows)
    return times


def find_newest_per_object(cluster_id: int, kind: str, object_keys: Sequence[str], last: int) -> Iterator[EventRow]:
    """Yield each object's newest event of a kind up to event `last`, in any order. Undone events are ignored."""
    stretches = lineage(cluster_id, last)
    counts, ends = " OR ".join([_WITHIN] * len(stretches)), [end for stretch in stretches for end in stretch]
    # Within the aggregate, else SQLite goes through every event of the kind instead of those of the objects.
    newest = f"SELECT MAX(seq) FILTER (WHERE kind = %s AND ({counts})) {_LOG}"
    for first in range(0, len(object_keys), KEYS):
        keys = object_keys[first : first + KEYS]
        which = f"seq IN ({newest} AND object_key IN ({', '.join(['%s'] * len(keys))}) GROUP BY object_key)"
        yield from _query_events(cluster_id, last, which, kind, *ends, cluster_id, *keys)


def events_of_cycle(cluster_id: int, number: int, last: int) -> list[EventRow]:
    """Return the events of a scheduling cycle up to event `last`, in order.

    If the cycle's number was reused after an undo, the events of both cycles are returned.
    """
    return _query_events(cluster_id, last, "cycle = %s AND seq <= %s ORDER BY seq", number, last)


def list_later_kinds(cluster_id: int, object_key: str, after: int, patch_text: str) -> list[tuple[Any, ...]]:
    """Return the number and kind of an object's later events, without the patches that lack `patch_text`."""
    which = "object_key = %s AND seq > %s AND (kind <> 'ObjectPatched' OR payload LIKE %s) ORDER BY seq"
    return read_rows(f"SELECT seq, kind {_LOG} AND {which}", cluster_id, object_key, after, f"%{patch_text}%")


def list_departures_from_queues(cluster_id: int, part: EventRange, queues: Sequence[str]) -> list[tuple[Any, ...]]:
    """Return the object key and the target of each move of a pod out of these queues, in order."""
    which = f"{_WITHIN} AND kind = 'PodMoved' AND source IN {format_placeholders(queues)} ORDER BY seq"
    statement = f"SELECT object_key, target {_LOG} AND {which}"
    return recall_rows(cluster_id, part.last, statement, cluster_id, *part, *queues)


def list_possible_refusals(cluster_id: int, last: int) -> list[EventRow]:
    """Return the events up to `last` that may say that the import or a scenario could not create an object."""
    which = "seq <= %s AND ((kind = 'ObjectDeleted' AND payload LIKE %s) OR (kind = %s AND payload LIKE %s))"
    return _query_events(cluster_id, last, which, last, '%"forbidden"%', "ScenarioStepPlayed", '%"refused"%')


def last_reset(cluster_id: int, after: int, last: int) -> tuple[int, int] | None:
    """Return (seq, to_seq) of the newest `Reset` (undo) event with after < seq ≤ last, or None."""
    summary = get_summary(cluster_id, last)
    if summary.reset_seq <= after:
        return None
    return next(((seq, to_seq) for seq, to_seq in summary.resets.items() if after < seq <= last), None)


def read_resets(cluster_id: int, last: int) -> dict[int, int]:
    """Map each `Reset` (undo) event up to `last` to the number of the event that it restored, newest first."""
    return {seq: to_seq for seq, to_seq in get_summary(cluster_id, last).resets.items() if seq <= last}


def find_replay_path(cluster_id: int, seq: int) -> list[EventRange]:
    """Return the ranges of events to replay to reach `seq`, oldest first, skipping undone events.

    Each range but the first begins with a `Reset` event.
    """
    stretches: list[EventRange] = []
    summary = get_summary(cluster_id, seq)
    for reset_seq, to_seq in summary.resets.items():
        if reset_seq <= seq:
            stretches.append(EventRange(reset_seq - 1, seq))
            seq = to_seq
    return [EventRange(min((summary.first_seq or 1) - 1, seq), seq), *reversed(stretches)]


def lineage(cluster_id: int, seq: int) -> list[EventRange]:
    """Return the ranges of events that make up the state at `seq`, oldest first, without resets and undone events.

    The last range ends at `seq`, and is the only one that can be empty.
    """
    first, *later = find_replay_path(cluster_id, seq)
    return [first, *(EventRange(after + 1, last) for after, last in later if after + 1 < last or last == seq)]


def find_run_end(cluster_id: int, seq: int, head: int) -> int:
    """Return the last event, up to `head`, whose state follows from event `seq`, which must not be a `Reset`."""
    resets = {reset: target for reset, target in reversed(read_resets(cluster_id, head).items()) if reset > seq}
    starts, follows = [seq, *resets], [True]
    for target in resets.values():
        follows.append(target >= seq and follows[bisect_right(starts, target) - 1])
    ends = [*(reset - 1 for reset in resets), head]
    return max(compress(ends, follows))


def clip_ranges(ranges: Sequence[EventRange], after: int) -> list[EventRange]:
    """Return the parts of the ranges that follow event `after`, without empty ones."""
    clipped = (EventRange(max(part.after, after), part.last) for part in ranges)
    return [part for part in clipped if part.after < part.last]


def first_seq(cluster_id: int) -> int:
    """Return the number of the first event in the log, which is 1 unless the log was pruned."""
    return get_summary(cluster_id).first_seq or 1


def find_last_seq(cluster_id: int) -> int:
    """Return the number of the last event in the log, or 0. It is the cluster's `seq` unless that is damaged."""
    return int(read_rows(f"SELECT MAX(seq) {_LOG}", cluster_id)[0][0] or 0)


def pruned_seq(cluster_id: int) -> int:
    """Return the number of the oldest event whose state can still be loaded, or 0 if the log was never pruned."""
    return get_summary(cluster_id).pruned_seq


def check_retained(cluster_id: int, seq: int) -> None:
    """Raise `Pruned` if event `seq` is older than the retained history."""
    if seq < (oldest := pruned_seq(cluster_id)):
        raise Pruned(f"Event {seq} is older than the history that is kept. The oldest event is {oldest}.")


def find_seq_at(cluster_id: int, at_us: int) -> int:
    """Return the number of the last event at or before virtual time `at_us`, or else of the oldest available event.

    The log must contain no resets.
    """
    oldest, head = find_creation_seq(cluster_id), identity_of(cluster_id)[1]
    return oldest + bisect_right(range(oldest + 1, head + 1), at_us, key=lambda seq: read_time(cluster_id, seq) or 0)


def find_creation_seq(cluster_id: int) -> int:
    """Return the number of the last event written when the cluster was created, which is where its first
    checkpoint is.
    """
    return get_summary(cluster_id).creation_seq or 1


def checkpoint_seq(cluster_id: int, last: int) -> int:
    """Return the event number of the newest checkpoint up to `last` in the current format, or 0 if there is none."""
    statement = f"SELECT MAX(seq) {_CHECKPOINTS} AND seq <= %s AND format = %s"
    return int(read_rows(statement, cluster_id, last, codec.CHECKPOINT_FORMAT)[0][0] or 0)


def _query_events(cluster_id: int, last: int, which: str, *parameters: int | str) -> list[EventRow]:
    """`which` selects no event after `last`."""
    statement = f"SELECT {', '.join(EventRow._fields)} {_LOG} AND {which}"
    rows = recall_rows(cluster_id, last, statement, cluster_id, *parameters)
    return [EventRow._make((*columns, msgspec.json.decode(payload))) for *columns, payload in rows]
