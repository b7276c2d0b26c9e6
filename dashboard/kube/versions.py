"""What a resourceVersion is: an event of the log, and a position among the changes that a client sees at that event.

An object's version follows from the log alone, so lists, watches and writes agree on it in every process.
The Events and Leases that clients write are not in the log: see `unlogged`.
"""

import zlib
from bisect import bisect_right
from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping
from enum import IntEnum
from typing import NamedTuple, Self

from django.db.models import Q

from dashboard.kube.moment import Moment
from scheduler.engine.objects import ObjectKey
from scheduler.engine.objects.base import Manifest
from scheduler.engine.values.integers import parse_whole_number
from scheduler.models import Event
from scheduler.services.writing.sql import chunks
from scheduler.store import EventRange
from scheduler.store.objects import OBJECT_EVENTS as OBJECT_EVENTS
from scheduler.store.objects import summarize_changes

_POSITIONS, _OBJECTS = 10**9, 10**6
SLICE_EVENTS = _POSITIONS // _OBJECTS - 1
"""The most events that a watch reads before it compares what is derived."""
_IS_FAILURE = Q(outcome__in=("unschedulable", "error"))


class Stage(IntEnum):
    """The order of the changes at one event. Only a watch gives others than `CHANGED` and `COMPLETE`."""

    DELETED = 0
    CHANGED = 1  # by an event about the object, or by an Undo of one
    DERIVED = 2  # by an event about another object
    REPEATED = 3  # perhaps derived before the watch was resumed
    HELD = 4  # a new pod whose turn has come: see `turns`
    COMPLETE = 9  # a list or a bookmark, which has every change up to its event


class Version(NamedTuple):
    """Its text is a number in the same order. An object's `position` is its own latest event, which no other has."""

    seq: int
    stage: int = Stage.COMPLETE
    position: int = 0

    def __str__(self) -> str:
        return str((self.seq * 10 + self.stage) * _POSITIONS + self.position)

    @classmethod
    def parse(cls, text: str) -> Self | None:
        number = parse_whole_number(text, max_digits=20)
        return None if number is None else cls(*divmod(number // _POSITIONS, 10), number % _POSITIONS)

    @classmethod
    def from_slice(cls, part: EventRange, stage: Stage, number: int) -> Self:
        """Return the version of a derived change."""
        return cls(part.last, stage, (part.last - part.after) * _OBJECTS + number)

    @classmethod
    def after_slices(cls, seq: int, number: int) -> Self:
        """Return the version of a change that was held back until the watch had sent all others up to an event."""
        return cls(seq, Stage.HELD, number % _OBJECTS)

    @property
    def start_seq(self) -> int:
        """The event after which a watch from this version reads the log."""
        if self.stage == Stage.COMPLETE:
            return self.seq
        return max(1, self.seq - (self.position // _OBJECTS if self.is_derived else 1))

    @property
    def is_whole(self) -> bool:
        """Whether it stands for the whole of its event, as that of a list or of an object's own event does."""
        is_complete = self.stage == Stage.COMPLETE and self.position % 2 == 0  # see `unlogged`
        return is_complete or self == Version(self.seq, Stage.CHANGED, self.seq)

    @property
    def is_derived(self) -> bool:
        return self.stage in (Stage.DERIVED, Stage.REPEATED, Stage.HELD)


def is_current_version(given: str, current: str, latest_seq: int) -> bool:
    """Return whether a client that names the version `given` has seen the object whose version is `current`.

    A change of what is only derived has a version in a watch, but does not change the object's own.
    """
    seen, own = Version.parse(given), Version.parse(current)
    if seen is None or own is None:
        return False
    return seen == own or (seen.is_derived and own.seq <= seen.seq <= latest_seq)


def read_version(manifest: Manifest) -> Version:
    return Version.parse(manifest["metadata"]["resourceVersion"]) or Version(0)


def find_versions(moment: Moment, changed_seqs: Mapping[ObjectKey, int]) -> dict[ObjectKey, Version]:
    """Return each object's version. Its value in `changed_seqs` counts only if the log has no event about it."""
    versions = {}
    for chunk in chunks(list(changed_seqs)):
        keys = {"/".join(key): key for key in chunk}
        own_seqs = _find_own_events(keys, moment)
        undo_seqs = _find_undos(keys, moment, own_seqs)
        for text, key in keys.items():
            seq = max(own_seqs.get(text, changed_seqs[key]), undo_seqs.get(text, 0))
            versions[key] = Version(seq, Stage.CHANGED, own_seqs.get(text, zlib.crc32(text.encode()) % _POSITIONS))
    return versions


def _find_own_events(keys: Collection[str], moment: Moment) -> dict[str, int]:
    """Return each object's latest change. An attempt that fails with the message of the one before is none."""
    own_seqs, retried = {}, {}
    for key, changed_seq, failed_seq, failures in summarize_changes(moment.cluster_id, keys, moment.ranges):
        if changed_seq:
            own_seqs[key] = max(changed_seq, failed_seq)
        if failed_seq > changed_seq and failures > 1:
            retried[key] = changed_seq
    if not retried:
        return own_seqs
    attempts = moment.log.filter(_IS_FAILURE, object_key__in=retried).order_by("object_key", "seq")
    messages: dict[str, str] = {}
    for key, seq, payload in attempts.values_list("object_key", "seq", "payload").iterator():
        message = payload["decision"].get("message", "")
        if seq > retried[key] and messages.get(key) != message:
            own_seqs[key], messages[key] = seq, message
    return own_seqs


def _find_undos(keys: Collection[str], moment: Moment, own_seqs: dict[str, int]) -> dict[str, int]:
    """Return for each object the latest Undo that took back or restored a change of it, if one has."""
    undone = [(reset, part) for reset in moment.resets for part in list_undone_ranges(moment.resets, reset)]
    if not undone:
        return {}
    first, seqs = min(part.after for _, part in undone), defaultdict[str, list[int]](list)
    rows = Event.objects.filter(cluster_id=moment.cluster_id, object_key__in=keys)
    changes = rows.filter(seq__gt=first, seq__lt=moment.reset_seq).order_by("object_key", "seq")
    for key, seq, kind in changes.values_list("object_key", "seq", "kind"):
        if kind in OBJECT_EVENTS and own_seqs.get(key, 0) < moment.reset_seq:
            seqs[key].append(seq)
    return {key: next((reset for reset, part in undone if _has_any(part, own)), 0) for key, own in seqs.items()}


def _has_any(part: EventRange, seqs: list[int]) -> bool:
    return bisect_right(seqs, part.last) > bisect_right(seqs, part.after)


def list_undone_ranges(resets: Mapping[int, int], reset: int) -> Iterator[EventRange]:
    """Yield the events that an Undo took back or restored. `resets` is as `store.read_resets` returns it."""
    low, high = sorted((reset - 1, resets[reset]))
    for start, target in resets.items():
        if low < start <= high:
            yield EventRange(start, high)
            low, high = sorted((low, target))
    yield EventRange(low, high)
