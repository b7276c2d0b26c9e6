"""Lays the Events and Leases that clients have written over those of the log.

A write's version follows every version of the log's event at which it was made. Its `position` is twice its number,
since the Event that it pushes out needs a version too.
"""

from django.db.models import Q, QuerySet

from dashboard.kube.errors import StatusError
from dashboard.kube.events import list_simulated_events
from dashboard.kube.moment import Moment
from dashboard.kube.selection import Selection
from dashboard.kube.versions import Stage, Version, read_version
from scheduler import store
from scheduler.engine.objects import merge_patch
from scheduler.engine.objects.base import Manifest
from scheduler.models.unlogged import UnloggedWrite
from scheduler.services.clients import unlogged


def build_write_version(seq: int, number: int) -> Version:
    return Version(seq, Stage.COMPLETE, 2 * number)


def find_last_write(cluster_id: int, kind: str, seq: int) -> int:
    """Return the number of the last write so far that was made before the log went on from event `seq`."""
    numbers = unlogged.select_writes(cluster_id, kind).filter(seq__lte=seq).values_list("number", flat=True)
    return numbers.last() or 0


def find_latest_version(cluster_id: int, selection: Selection) -> Version:
    seq = store.identity_of(cluster_id)[1]
    return build_write_version(seq, find_last_write(cluster_id, selection.kind, seq) if selection.has_writes else 0)


def add_unlogged_objects(
    stored: list[Manifest], selection: Selection, moment: Moment, number: int
) -> dict[tuple[str, str], Manifest]:
    """Return the selected objects by namespace and name, as of write `number`. The `stored` ones are in the log."""
    simulated = list_simulated_events(selection, moment) if selection.kind == "Event" else []
    logged = (*filter(selection.matches, simulated), *stored)
    objects = {(item["metadata"]["namespace"], item["metadata"]["name"]): item for item in logged}
    for write in load_writes(moment.cluster_id, selection, number) if number else []:
        place = write.namespace, write.name
        if chosen := choose_object(selection, objects.pop(place, None), write):
            objects[place] = chosen
    return objects


def count_writes(cluster_id: int, kind: str, version: Version) -> int:
    """Return the number of the last write up to a version. Raises 410 if its objects are no longer all kept."""
    writes = unlogged.select_writes(cluster_id, kind).values_list("number", flat=True)
    at_seq = Q(seq=version.seq, number__lte=version.position // 2 if version.stage == Stage.COMPLETE else 0)
    number = writes.filter(Q(seq__lt=version.seq) | at_seq).last() or 0
    _check_kept(cluster_id, kind, number)
    return number


def load_writes(cluster_id: int, selection: Selection, number: int, last: int = 0) -> list[UnloggedWrite]:
    """Return the writes in effect at write `number`, and those up to `last`, under a selected name. Raises 410."""
    rows = _select_named(cluster_id, selection)
    unexpired = rows.filter(number__gt=unlogged.find_expired_write(selection.kind, number), number__lte=number)
    writes = list(unlogged.select_current(unexpired))
    if last > number:
        writes += rows.filter(number__gt=number, number__lte=last)
    _check_kept(cluster_id, selection.kind, number)
    return writes


def _select_named(cluster_id: int, selection: Selection) -> QuerySet[UnloggedWrite]:
    names = {column: selection.require(f"metadata.{column}") for column in ("namespace", "name")}
    required = {column: value for column, value in names.items() if value}
    return unlogged.select_writes(cluster_id, selection.kind).filter(**required)


def _check_kept(cluster_id: int, kind: str, number: int) -> None:
    latest = unlogged.select_writes(cluster_id, kind).values_list("number", flat=True).last() or 0
    if number < latest - unlogged.IN_EFFECT:
        raise StatusError(410, f"too old resource version: over {unlogged.IN_EFFECT:,} {kind}s were written since")


def choose_object(selection: Selection, logged: Manifest | None, write: UnloggedWrite) -> Manifest | None:
    """Return the selected object at one place, if any. A write hides the log's object until that changes again."""
    if logged and read_version(logged).seq > write.seq:
        return logged
    return present_write(write) if write.manifest and selection.matches(write.manifest) else None


def present_write(write: UnloggedWrite) -> Manifest:
    version = build_write_version(write.seq, write.number)
    return merge_patch(write.manifest, {"metadata": {"resourceVersion": str(version)}})
