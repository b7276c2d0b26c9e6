"""What every step and every picture ask of the log.

In plain SQL: an index answers each of these far sooner than the ORM words it, and a step asks twenty.
"""

from bisect import bisect_right
from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

import msgspec
from django.db import connection
from django.db.models import BigIntegerField

from scheduler.engine.errors import Refused
from scheduler.engine.events import Event as Happened
from scheduler.engine.simulation.codec import codec
from scheduler.models import Checkpoint, Cluster, Event
from scheduler.store.pool import Identity

CHUNK = 2_000
KEYS = 500  # parameters of a query
_MOST = BigIntegerField.MAX_BIGINT
_LOG = f"FROM {Event._meta.db_table} WHERE cluster_id = %s"
_WITHIN = "seq > %s AND seq <= %s"
_CHECKPOINTS = f"FROM {Checkpoint._meta.db_table} WHERE cluster_id = %s"


class Pruned(Refused, LookupError):  # noqa: N818 - named like its base
    """The event is older than the history that is kept."""


class Stretch(NamedTuple):
    """Events with after < seq ≤ last."""

    after: int
    last: int


class Logged(NamedTuple):
    """The columns of an `Event` that tell what happened."""

    seq: int
    at_us: int
    kind: str
    object_key: str
    cycle: int | None
    payload: dict[str, Any]


def identity_of(cluster_id: int) -> tuple[Identity, int]:
    """The cluster's identity and the head of its log. Raises `Cluster.DoesNotExist`."""
    statement = f"SELECT id, created, seq FROM {Cluster._meta.db_table} WHERE id = %s"
    for row in Cluster.objects.raw(statement, [cluster_id]):
        return (cluster_id, row.created), row.seq
    raise Cluster.DoesNotExist(f"Cluster {cluster_id} not found.")


def events_between(cluster_id: int, after: int, last: int) -> Iterator[Happened]:
    """The events with after < seq ≤ last, in order. Raises `LookupError` where the log has a hole."""
    return events_in(cluster_id, [Stretch(after, last)])


def events_in(cluster_id: int, stretches: Sequence[Stretch]) -> Iterator[Happened]:
    """Yield the events of ascending stretches. Neighbouring stretches share a query."""
    statement = f"SELECT seq, at_us, version, kind, payload {_LOG} AND {_WITHIN} ORDER BY seq"
    rows: dict[int, tuple[Any, ...]] = {}
    for stretch in stretches:
        for seq in range(stretch.after + 1, stretch.last + 1):
            if seq not in rows:
                end = min(seq - 1 + CHUNK, stretches[-1].last)
                rows = {row[0]: row for row in _rows(statement, cluster_id, seq - 1, end)}
            if seq not in rows:
                raise LookupError(f"The log of cluster {cluster_id} has no event {seq}.")
            _, at_us, version, kind, payload = rows[seq]
            yield codec.event_from_row(seq, at_us, version, kind, msgspec.json.decode(payload))


def newest_of_kind(cluster_id: int, kind: str, after: int, last: int, limit: int = 1) -> list[Logged]:
    """The last `limit` events of a kind with after < seq ≤ last, newest first."""
    return _logged(f"{_WITHIN} AND kind = %s ORDER BY seq DESC LIMIT %s", cluster_id, after, last, kind, limit)


def newest_about(cluster_id: int, kind: str, object_keys: Sequence[str], last: int) -> Iterator[Logged]:
    """Of each object the newest event of a kind that counts at `last`, if there is one; in no order."""
    stretches = lineage(cluster_id, last)
    counts, ends = " OR ".join([_WITHIN] * len(stretches)), [end for stretch in stretches for end in stretch]
    # Within the aggregate, else SQLite goes through every event of the kind instead of those of the objects.
    newest = f"SELECT MAX(seq) FILTER (WHERE kind = %s AND ({counts})) {_LOG}"
    for first in range(0, len(object_keys), KEYS):
        keys = object_keys[first : first + KEYS]
        which = f"seq IN ({newest} AND object_key IN ({', '.join(['%s'] * len(keys))}) GROUP BY object_key)"
        yield from _logged(which, cluster_id, kind, *ends, cluster_id, *keys)


def events_of_cycle(cluster_id: int, number: int, last: int) -> list[Logged]:
    """What was written about a cycle up to `last`, in order; of a number that an undo gave out twice, both."""
    return _logged("cycle = %s AND seq <= %s ORDER BY seq", cluster_id, number, last)


def kinds_between(cluster_id: int, after: int, last: int) -> set[str]:
    """The kinds of the events with after < seq ≤ last. It reads every one of them: for short stretches."""
    return {kind for (kind,) in _rows(f"SELECT kind {_LOG} AND {_WITHIN} ORDER BY seq", cluster_id, after, last)}


def last_reset(cluster_id: int, after: int, last: int) -> tuple[int, int] | None:
    """(seq, to_seq) of the newest reset in that stretch: what was before it no longer counts."""
    found = newest_of_kind(cluster_id, "Reset", after, last)
    return (found[0].seq, int(found[0].payload["to_seq"])) if found else None


def read_resets(cluster_id: int, last: int) -> dict[int, int]:
    """Map each reset up to `last` to the event that it went back to, newest first."""
    return {row.seq: int(row.payload["to_seq"]) for row in newest_of_kind(cluster_id, "Reset", 0, last, _MOST)}


def find_replay_path(cluster_id: int, seq: int) -> list[Stretch]:
    """Return the stretches to apply to reach `seq`, oldest first. Each but the first begins with a reset."""
    stretches: list[Stretch] = []
    for reset_seq, to_seq in read_resets(cluster_id, seq).items():
        if reset_seq <= seq:
            stretches.append(Stretch(reset_seq - 1, seq))
            seq = to_seq
    return [Stretch(min(first_seq(cluster_id) - 1, seq), seq), *reversed(stretches)]


def lineage(cluster_id: int, seq: int) -> list[Stretch]:
    """The stretches of the log, oldest first, whose events alone make up the state at `seq`.

    The last one ends at `seq`, and only it can be empty.
    """
    first, *later = find_replay_path(cluster_id, seq)
    return [first, *(Stretch(after + 1, last) for after, last in later if after + 1 < last or last == seq)]


def first_seq(cluster_id: int) -> int:
    """The first event in the log: 1, unless it was pruned."""
    return int(_rows(f"SELECT MIN(seq) {_LOG}", cluster_id)[0][0] or 1)


def pruned_seq(cluster_id: int) -> int:
    """The oldest event whose state can still be shown; 0 if the log was never pruned."""
    return int(_rows(f"SELECT MAX(seq) {_LOG} AND kind = %s", cluster_id, "HistoryPruned")[0][0] or 0)


def check_kept(cluster_id: int, seq: int) -> None:
    """Raises `Pruned`."""
    if seq < (oldest := pruned_seq(cluster_id)):
        raise Pruned(f"Event {seq} is older than the history that is kept. The oldest event is {oldest}.")


def find_seq_at(cluster_id: int, at_us: int) -> int:
    """The last event up to that time, or else the oldest one that can be shown. For logs without resets."""
    oldest, head = born_seq(cluster_id), identity_of(cluster_id)[1]

    def read_time(seq: int) -> int:
        return next((int(row[0]) for row in _rows(f"SELECT at_us {_LOG} AND seq = %s", cluster_id, seq)), 0)

    return oldest + bisect_right(range(oldest + 1, head + 1), at_us, key=read_time)


def born_seq(cluster_id: int) -> int:
    """The last event that was written together with the cluster itself: that of its first checkpoint."""
    return int(_rows(f"SELECT MIN(seq) {_CHECKPOINTS}", cluster_id)[0][0] or 1)


def checkpoint_seq(cluster_id: int, last: int) -> int:
    """Where the newest checkpoint up to `last` stands that this version can read; 0 without one."""
    statement = f"SELECT MAX(seq) {_CHECKPOINTS} AND seq <= %s AND format = %s"
    return int(_rows(statement, cluster_id, last, codec.CHECKPOINT_FORMAT)[0][0] or 0)


def _logged(which: str, *parameters: int | str) -> list[Logged]:
    rows = _rows(f"SELECT {', '.join(Logged._fields)} {_LOG} AND {which}", *parameters)
    return [Logged._make((*columns, msgspec.json.decode(payload))) for *columns, payload in rows]


def _rows(statement: str, *parameters: int | str) -> list[tuple[Any, ...]]:
    # Numbers come out of addresses too. The ORM finds nothing beyond 64 bits, where SQLite's driver raises.
    bounded = [one if isinstance(one, str) else max(-_MOST, min(one, _MOST)) for one in parameters]
    with connection.cursor() as cursor:
        cursor.execute(statement, bounded)
        return list(cursor.fetchall())
