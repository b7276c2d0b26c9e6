"""The pods that a UnitedDeployment has owned, and their nodes, read from the event log."""

from collections.abc import Collection, Iterable, Iterator
from functools import reduce
from itertools import chain
from operator import or_
from typing import Any

from django.db.models import Q, QuerySet, TextField
from django.db.models.functions import Cast

from scheduler import store
from scheduler.engine.objects import ObjectKey, select_kinds
from scheduler.engine.objects.base import Manifest
from scheduler.engine.objects.uniteddeployment import SUBSET_LABEL
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.objects import owners_of
from scheduler.engine.state.owners import Owners
from scheduler.models import Event
from scheduler.selectors.cycles import build_lineage_filter

BINDING_CHUNK = 200

WORKLOAD_KINDS = select_kinds(lambda kind: kind.scales and kind.has_template)
MAX_POD_EVENTS = 4_000  # the most pod creation events to read, newest first
CHUNK = 400
_RECENT_EVENTS = 200_000  # in which creations are searched


def find_owned_pods(cluster_id: int, head: int, simulation: Simulation, key: ObjectKey) -> dict[str, str]:
    """Map each current or recent pod of a UnitedDeployment, keyed like `Pod/default/web`, to its subset's name."""
    added = _query_recent_creations(cluster_id, head)
    current = _map_current_workloads(simulation, key)
    workload_subsets = _map_workload_subsets(added, key, current)
    found: dict[str, str] = {}
    rows = _filter_by_subset_label(added.filter(object_key__startswith=f"Pod/{key[1]}/")).order_by("-seq")[
        :MAX_POD_EVENTS
    ]
    creations = chain(rows.values_list("object_key", "payload").iterator(), _find_old_creations(cluster_id, head, key))
    for name, payload in creations:
        subset = workload_subsets.get(_read_controller(payload["manifest"]))
        if subset is not None:
            found.setdefault(name, subset)
    return {**found, **_map_current_pod_subsets(owners_of(simulation, key[1]), key[1], current)}


def chunks(names: Collection[str]) -> Iterator[list[str]]:
    """Yield the sorted names in batches small enough for one SQL query."""
    listed = sorted(names)
    for first in range(0, len(listed), CHUNK):
        yield listed[first : first + CHUNK]


def list_created_workloads(cluster_id: int, head: int, key: ObjectKey, since: int) -> list[tuple[int, str, int]]:
    """Return the workloads that a UnitedDeployment created after event `since`, oldest first.

    Each is (seq, subset, initial replicas). They are read from the log because the status reports them only later. Only
    the last `_RECENT_EVENTS` events are searched.
    """
    added = _query_recent_creations(cluster_id, head, since)
    rows = (
        _filter_by_subset_label(added.filter(_build_workload_filter(key))).order_by("seq").values_list("seq", "payload")
    )
    return [
        (seq, one["metadata"]["labels"].get(SUBSET_LABEL, ""), (one.get("spec") or {}).get("replicas") or 0)
        for seq, one in ((seq, payload["manifest"]) for seq, payload in rows.iterator())
        if _read_controller(one)[:2] == (key[0], key[2]) and (one["metadata"].get("labels") or {})
    ]


def _query_recent_creations(cluster_id: int, head: int, since: int = 0) -> QuerySet[Event]:
    """Return the ObjectAdded events after `since` among the last `_RECENT_EVENTS` up to `head`, without undone ones."""
    recent = build_lineage_filter(cluster_id, head, after=max(since, head - _RECENT_EVENTS))
    return Event.objects.filter(recent, cluster_id=cluster_id, kind="ObjectAdded")


def _find_old_creations(cluster_id: int, head: int, key: ObjectKey) -> Iterator[tuple[str, dict[str, Any]]]:
    """Yield the key and the creation event's payload of each recently deleted pod named after a UnitedDeployment.

    Yield nothing if the log is so short that `_query_recent_creations` covers all of it.
    """
    if head <= _RECENT_EVENTS:
        return
    recent = build_lineage_filter(cluster_id, head, after=head - _RECENT_EVENTS)
    deleted = Event.objects.filter(
        recent, cluster_id=cluster_id, kind="ObjectDeleted", object_key__startswith=f"Pod/{key[1]}/{key[2]}-"
    )
    names = list(deleted.order_by("-seq").values_list("object_key", flat=True)[:MAX_POD_EVENTS])
    for row in store.find_newest_per_object(cluster_id, "ObjectAdded", names, head):
        yield row.object_key, row.payload


def _map_current_workloads(simulation: Simulation, key: ObjectKey) -> dict[tuple[str, str, str], str]:
    """Map the workloads and ReplicaSets that a UnitedDeployment has now, as (kind, name, uid), to their subsets."""
    owners, found = owners_of(simulation, key[1]), {}
    for workload in owners.of(key):
        value = simulation.cluster.get(*workload)
        if value is not None and (subset := (value.metadata.labels or {}).get(SUBSET_LABEL)) is not None:
            for kind, namespace, name in (workload, *owners.of(workload, "ReplicaSet")):
                if (one := simulation.cluster.get(kind, namespace, name)) is not None:
                    found[kind, name, one.metadata.uid or ""] = subset
    return found


def _build_workload_filter(key: ObjectKey) -> Q:
    """Return a filter for the events about objects of the `WORKLOAD_KINDS` in the namespace of `key`."""
    return reduce(or_, (Q(object_key__startswith=f"{kind}/{key[1]}/") for kind in WORKLOAD_KINDS))


def _filter_by_subset_label(rows: QuerySet[Event]) -> QuerySet[Event]:
    """Keep only the events whose payload contains the subset label, as all subset workloads and their pods do."""
    return rows.annotate(text=Cast("payload", TextField())).filter(text__contains=f'"{SUBSET_LABEL}"')


def _map_workload_subsets(
    added: QuerySet[Event], key: ObjectKey, current: dict[tuple[str, str, str], str]
) -> dict[tuple[str, str, str], str]:
    """Map a UnitedDeployment's workloads and their ReplicaSets, as (kind, name, uid), to their subsets.

    They are the `current` ones, and those that the events `added` created.
    """
    found = dict(current)
    rows = _filter_by_subset_label(added.filter(_build_workload_filter(key))).order_by("seq")
    for payload in rows.values_list("payload", flat=True).iterator():
        manifest = payload["manifest"]
        owner, metadata = _read_controller(manifest), manifest.get("metadata") or {}
        subset = found.get(owner)
        if owner[:2] == (key[0], key[2]):
            subset = (metadata.get("labels") or {}).get(SUBSET_LABEL)
        if subset is not None:
            found[manifest.get("kind") or "", metadata.get("name") or "", metadata.get("uid") or ""] = subset
    return found


def _read_controller(manifest: Manifest) -> tuple[str, str, str]:
    """Return the (kind, name, uid) of the object's controller, or three empty strings if it has none."""
    for one in (manifest.get("metadata") or {}).get("ownerReferences") or ():
        if one.get("controller"):
            return one.get("kind") or "", one.get("name") or "", one.get("uid") or ""
    return "", "", ""


def _map_current_pod_subsets(
    owners: Owners, namespace: str, current: dict[tuple[str, str, str], str]
) -> dict[str, str]:
    """Map each existing pod of a UnitedDeployment to its subset, including the pods of adopted workloads."""
    return {
        "/".join(pod): subset
        for (kind, name, _), subset in current.items()
        for pod in owners.of((kind, namespace, name), "Pod")
    }


def find_bindings(cluster_id: int, head: int, pods: Iterable[str]) -> dict[str, list[tuple[int, str]]]:
    """Map each pod that a cycle has bound, keyed like `Pod/default/web`, to its bindings' (seq, node), oldest first."""
    names, found = sorted(set(pods)), dict[str, list[tuple[int, str]]]()
    for first in range(0, len(names), BINDING_CHUNK):
        rows = Event.objects.filter(
            build_lineage_filter(cluster_id, head),
            cluster_id=cluster_id,
            kind="CycleFinished",
            outcome="bound",
            object_key__in=names[first : first + BINDING_CHUNK],
        ).order_by("seq")
        for seq, name, payload in rows.values_list("seq", "object_key", "payload").iterator():
            found.setdefault(name, []).append((seq, payload["decision"]["node"]))
    return found


def find_node_between(places: Iterable[tuple[int, str]], after: int, before: int) -> str:
    """Return the node of the last (seq, node) binding strictly between `after` and `before`, or "" if there is none."""
    return next((node for seq, node in reversed(list(places)) if after < seq < before), "")
