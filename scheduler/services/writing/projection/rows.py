"""Builds unsaved table rows for objects, queue entries and profiles, without accessing the database."""

from functools import cache
from typing import Any, cast

from django.db.models import CharField

from scheduler.engine import objects
from scheduler.engine.objects import ObjectKey
from scheduler.engine.queue.entry import QueuedPod
from scheduler.models import KubeObject, Node, Pod, Profile, QueueEntry, UnitedDeployment
from scheduler.services.writing.projection import columns
from scheduler.services.writing.projection.changes import Patch, pod_key

MAX_INT32 = 2**31 - 1
Row = Node | Pod | UnitedDeployment | KubeObject


def object_row(cluster_id: int, key: ObjectKey, manifest: dict[str, Any], seq: int, at_us: int) -> Row:
    """Build an unsaved row for an object. The caller fills in a pod's queue status and a node's resource usage.

    `seq` is the event that last changed it, and `at_us` its creation time if the manifest has none.
    """
    table, columns = object_columns(key, objects.decode(key[0], manifest), manifest, seq, at_us)
    return table(cluster_id=cluster_id, manifest=manifest, **columns)


def object_columns(
    key: ObjectKey, value: objects.KubernetesObject, manifest: dict[str, Any], seq: int, at_us: int
) -> tuple[type[Row], dict[str, Any]]:
    """Return an object's model class and columns for `object_row`, without the manifest and the cluster.

    Texts are cut to their columns' lengths.
    """
    kind, namespace, name = key
    common: dict[str, Any] = {
        "name": name,
        "uid": value.uid,
        "labels": columns.label_text(value.labels),
        "created_us": columns.created_us(value.metadata, at_us),
        "changed_seq": seq,
    }
    if kind == "Node":
        return Node, truncate_columns(Node, common | columns.build_node_columns(cast(objects.Node, value), manifest))
    common["namespace"] = namespace
    if kind == "Pod":
        return Pod, truncate_columns(Pod, common | columns.build_pod_columns(cast(objects.Pod, value)))
    if kind == "UnitedDeployment":
        return UnitedDeployment, truncate_columns(UnitedDeployment, common | {"replicas": replicas_of(manifest)})
    return KubeObject, truncate_columns(KubeObject, common | columns.build_object_columns(kind, value))


def truncate_columns(model: type[Row | QueueEntry], values: dict[str, Any]) -> dict[str, Any]:
    """Truncate the strings in `values` to their columns' lengths, in place, as PostgreSQL rejects longer ones."""
    for name, max_length in _get_max_lengths(model).items():
        if len(values.get(name, "")) > max_length:
            values[name] = values[name][:max_length]
    return values


@cache
def _get_max_lengths(model: type[Row | QueueEntry]) -> dict[str, int]:
    """Return the `max_length` of each of the model's `CharField` columns."""
    fields = (field for field in model._meta.concrete_fields if isinstance(field, CharField))
    return {field.attname: field.max_length for field in fields if field.max_length}


def replicas_of(manifest: dict[str, Any]) -> int:
    """Return `spec.replicas` clamped to 0…2³¹-1, or 1 if it is missing or not an integer."""
    spec = manifest.get("spec")
    replicas = spec.get("replicas") if isinstance(spec, dict) else None
    if not isinstance(replicas, int) or isinstance(replicas, bool):
        return 1
    return max(0, min(replicas, MAX_INT32))


def apply_scheduling_patch(manifest: dict[str, Any], patch: Patch) -> dict[str, Any]:
    """Return a copy of a pod's manifest with its binding or nomination applied.

    A binding also sets the start time, and the phase, which is Running unless the patch has another.
    """
    spec, status = dict(manifest.get("spec") or {}), dict(manifest.get("status") or {})
    if node := patch.get("node"):
        spec["nodeName"] = node
        status |= {"phase": patch.get("phase", "Running"), "startTime": patch["started"]}
    if nominated := patch.get("nominated"):
        status["nominatedNodeName"] = nominated
    elif "nominated" in patch:
        status.pop("nominatedNodeName", None)
    return {**manifest, "spec": spec, "status": status}


def queue_row(cluster_id: int, queued: QueuedPod) -> QueueEntry:
    """Build an unsaved `QueueEntry` row for a queued pod."""
    entry = queued.entry
    namespace, name = pod_key(queued.key)
    return QueueEntry(
        cluster_id=cluster_id,
        pod=queued.key,
        **truncate_columns(QueueEntry, {"pod_namespace": namespace, "pod_name": name}),
        queue=queued.place,
        priority=queued.pod.priority,
        timestamp_us=entry.timestamp_us,
        initial_attempt_us=entry.initial_attempt_us,
        attempts=entry.attempts,
        unschedulable_count=entry.unschedulable_count,
        consecutive_errors=entry.consecutive_errors,
        backoff_expiry_us=entry.backoff_expiry_us or None,
        unschedulable_plugins=list(entry.unschedulable_plugins),
        pending_plugins=list(entry.pending_plugins),
        gating_plugin=entry.gating_plugin,
    )


def profile_rows(cluster_id: int, configuration: dict[str, Any], seq: int) -> list[Profile]:
    """Build an unsaved row for each scheduler profile, or one for the default scheduler if there are none."""
    profiles = configuration.get("profiles") or [{"schedulerName": "default-scheduler"}]
    return [
        Profile(
            cluster_id=cluster_id,
            position=position,
            scheduler_name=profile.get("schedulerName") or "default-scheduler",
            configuration=profile,
            changed_seq=seq,
        )
        for position, profile in enumerate(profiles)
    ]
