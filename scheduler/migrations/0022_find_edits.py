"""Finds the snapshot and the edits of stored clusters. Their logs do not say which events a user's command wrote."""

from collections.abc import Iterator
from typing import Any

from django.db import migrations

_OBJECTS = ("ObjectAdded", "ObjectUpdated", "ObjectDeleted")
_SETTINGS = ("ProfileChanged", "ScenarioLoaded", "ScenarioCancelled")
_STEPS = ("Reconciled", "ScenarioStepPlayed", "ClockAdvanced", "PhaseReached", "Reset")
_VOLUMES = ("PersistentVolume", "PersistentVolumeClaim")
_AUTOSCALED = ("Autoscaler", "Node", "NodeClaim", "InstanceTypeCatalog")


def _get_object_kind(row: Any) -> str:
    return str(row.object_key.partition("/")[0])


def _is_command(row: Any, step: Any, previous: Any) -> bool:
    """Return whether a user asked for this event. `step` is the simulation's last step, and `previous` any event."""
    if row.kind in _SETTINGS:
        return row.kind != "ScenarioLoaded" or row.payload["steps"][0]["action"] != "drain"
    if row.payload.get("cause"):
        return False
    if previous and previous.kind == "ScenarioStepPlayed" and previous.seq == row.seq - 1:
        return bool(previous.payload.get("refused"))
    kind, metadata = _get_object_kind(row), row.payload.get("manifest", {}).get("metadata") or {}
    is_owned = bool(metadata.get("ownerReferences"))
    if row.kind == "ObjectAdded" and (is_owned or (kind in _VOLUMES and not metadata.get("creationTimestamp"))):
        return False
    if not step or (step.kind, step.at_us, step.actor) != ("Reconciled", row.at_us, row.actor):
        return True
    if _get_object_kind(step) in _AUTOSCALED:
        return kind not in _AUTOSCALED
    return kind == "Node" or not (is_owned or kind in _VOLUMES)


def _find_edits(log: Any, after: int) -> Iterator[tuple[int, int]]:
    """Yield the first and last event of each edit. Like changes to several objects, with no step between, are one."""
    first = step = previous = None
    last, keys = 0, set[str]()
    for row in log.filter(seq__gt=after, kind__in=(*_OBJECTS, *_SETTINGS, *_STEPS)).iterator(500):
        step = row if row.kind in _STEPS else step
        is_command = row is not step and _is_command(row, step, previous)
        if first:
            is_later = row is step or (row.at_us, row.actor) != (first.at_us, first.actor)
            is_alike = (row.kind, _get_object_kind(row)) == (first.kind, _get_object_kind(first))
            if is_later or (is_command and (not is_alike or row.object_key in keys)):
                yield first.seq, last
                first, keys = None, set()
        if is_command:
            first = first or row
            keys.add(row.object_key)
        last, previous = row.seq, row
    if first:
        yield first.seq, last


def _find_mirrored_seq(cluster: Any, log: Any) -> int:
    """Return the last event that a branch has from a mirror, or 0."""
    ancestor, seq = cluster, cluster.seq
    while ancestor.parent:
        ancestor, seq = ancestor.parent, min(seq, ancestor.parent_seq)
        if hasattr(ancestor, "mirror"):
            return int(seq)
    seq = min(seq, ancestor.parent_seq)  # its parent was deleted, if it had one
    created = log.filter(kind="ObjectAdded", seq__lte=_find_creation_seq(cluster))
    is_observed = log.filter(kind__in=("HistoryPruned", "GapObserved")).exists() or not (
        created.exists() or log.filter(seq__range=(2, seq)).exclude(actor="").exists()
    )
    return int(seq) if is_observed else 0


def _find_creation_seq(cluster: Any) -> int:
    return int(cluster.checkpoints.order_by("seq").values_list("seq", flat=True).first() or 1)


def _find_import_end(log: Any, created: int, limit: int) -> int:
    """Return the last event of an import, which initialises objects and repeats the failures that pods reported."""
    for row in log.filter(seq__gt=created, seq__lte=limit, kind__in=(*_STEPS, "CycleStarted")).iterator(100):
        if row.kind != "CycleStarted" or row.payload["attempt"] > 1:
            return int(row.seq - 1)
        added = log.filter(object_key=row.object_key, kind="ObjectAdded").first()
        is_reported = added and (added.payload["manifest"].get("status") or {}).get("conditions")
        end = log.filter(cycle=row.cycle, kind="CycleFinished", seq__lte=limit).first()
        if not (is_reported and end and end.outcome == "unschedulable") or end.payload["decision"].get("victims"):
            return int(row.seq - 1)
    return limit


def find_edits(apps: Any, schema_editor: Any) -> None:
    clusters, edit = apps.get_model("scheduler", "Cluster").objects, apps.get_model("scheduler", "Edit")
    for cluster in clusters.filter(mirror=None, edits=None):
        log, created = cluster.events.order_by("seq"), _find_creation_seq(cluster)
        mirrored = _find_mirrored_seq(cluster, log)
        ranges = list(_find_edits(log, mirrored or created))
        snapshot = mirrored or _find_import_end(log, created, ranges[0][0] - 1 if ranges else cluster.seq)
        clusters.filter(pk=cluster.pk).update(snapshot_seq=snapshot)
        rows = (edit(cluster=cluster, first_seq=first, last_seq=last, end_seq=last) for first, last in ranges)
        edit.objects.bulk_create(rows, 500)


class Migration(migrations.Migration):
    dependencies = [("scheduler", "0021_edits")]

    operations = [migrations.RunPython(find_edits, migrations.RunPython.noop)]
