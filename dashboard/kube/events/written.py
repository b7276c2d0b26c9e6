"""Lays the Events that clients have written over those of the log.

A write's version follows every version of the log's event at which it was made. Its `position` is twice its number,
since the Event that it pushes out needs a version too.
"""

from django.db.models import Q

from dashboard.kube.errors import StatusError
from dashboard.kube.events import list_simulated_events
from dashboard.kube.moment import Moment
from dashboard.kube.selection import Selection
from dashboard.kube.versions import Stage, Version, read_version
from scheduler import store
from scheduler.engine.objects import merge_patch
from scheduler.engine.objects.base import Manifest
from scheduler.models.unlogged import UnloggedWrite
from scheduler.services import unlogged


def build_write_version(seq: int, number: int) -> Version:
    return Version(seq, Stage.COMPLETE, 2 * number)


def find_last_write(cluster_id: int, seq: int) -> int:
    """Return the number of the last write so far that was made before the log went on from event `seq`."""
    numbers = unlogged.select_writes(cluster_id, "Event").filter(seq__lte=seq).values_list("number", flat=True)
    return numbers.last() or 0


def find_latest_version(cluster_id: int, selection: Selection) -> Version:
    seq = store.identity_of(cluster_id)[1]
    return build_write_version(seq, find_last_write(cluster_id, seq) if selection.has_writes else 0)


def add_unstored_events(
    stored: list[Manifest], selection: Selection, moment: Moment, number: int
) -> dict[tuple[str, str], Manifest]:
    """Return the selected Events by namespace and name, as of write `number`. The `stored` ones came with an import."""
    simulated = filter(selection.matches, list_simulated_events(selection, moment))
    events = {(event["metadata"]["namespace"], event["metadata"]["name"]): event for event in (*simulated, *stored)}
    writes = load_writes(moment.cluster_id, selection, number) if number else []
    for place, write in {(write.namespace, write.name): write for write in writes}.items():
        if event := choose_event(selection, events.pop(place, None), write):
            events[place] = event
    return events


def count_writes(cluster_id: int, version: Version) -> int:
    """Return the number of the last write up to a version. Raises 410 if its Events are no longer all kept."""
    writes = unlogged.select_writes(cluster_id, "Event").values_list("number", flat=True)
    at_seq = Q(seq=version.seq, number__lte=version.position // 2 if version.stage == Stage.COMPLETE else 0)
    number = writes.filter(Q(seq__lt=version.seq) | at_seq).last() or 0
    _check_kept(cluster_id, number)
    return number


def load_writes(cluster_id: int, selection: Selection, number: int, last: int = 0) -> list[UnloggedWrite]:
    """Return the writes in effect at write `number`, and those up to `last`, under a selected name. Raises 410."""
    names = {column: selection.require(f"metadata.{column}") for column in ("namespace", "name")}
    rows = unlogged.select_writes(cluster_id, "Event").filter(
        number__gt=number - unlogged.IN_EFFECT,
        number__lte=last or number,
        **{column: value for column, value in names.items() if value},
    )
    writes = list(rows)
    _check_kept(cluster_id, number)
    return writes


def _check_kept(cluster_id: int, number: int) -> None:
    oldest = unlogged.select_writes(cluster_id, "Event").values_list("number", flat=True).first() or 1
    if oldest > max(1, number - unlogged.IN_EFFECT + 1):
        raise StatusError(410, f"too old resource version: over {unlogged.IN_EFFECT:,} Events were written since")


def choose_event(selection: Selection, logged: Manifest | None, write: UnloggedWrite) -> Manifest | None:
    """Return the selected Event at one place, if any. A write hides the log's Event until that changes again."""
    if logged and read_version(logged).seq > write.seq:
        return logged
    return present_write(write) if write.manifest and selection.matches(write.manifest) else None


def present_write(write: UnloggedWrite) -> Manifest:
    version = build_write_version(write.seq, write.number)
    return merge_patch(write.manifest, {"metadata": {"resourceVersion": str(version)}})
