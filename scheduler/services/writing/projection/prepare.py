"""Computes the table rows that a batch of events changes. It reads the database but does not write to it."""

from collections.abc import Iterable
from functools import reduce
from typing import Any

import msgspec

from scheduler.engine.controllers.pod_reports import report_pod
from scheduler.engine.objects import KINDS, ObjectKey, merge_patch
from scheduler.engine.simulation.simulation import Simulation
from scheduler.models import KubeObject, Node, Pod
from scheduler.services.writing.projection import columns, rows
from scheduler.services.writing.projection.changes import Changes, PodKey, pod_key
from scheduler.services.writing.projection.custom_owners import find_dependents_owner_kinds, find_owner_kind
from scheduler.services.writing.projection.tables import Rows, by_namespace, table_of
from scheduler.services.writing.sql import chunks
from scheduler.store.objects import load_object_rows

MAX_INT64 = 2**63 - 1  # the limit of a column, which two pods of 8Ei each would exceed


def prepare(
    cluster_id: int, simulation: Simulation, changes: Changes, nodes: Iterable[str], everything: bool = False
) -> Rows:
    """Compute the rows to write for `changes`, given `simulation`, the state after the events.

    `nodes` names the nodes whose usage changed. With `everything`, `changes` covers the whole log
    and all rows are rewritten.
    """
    written = Rows(cluster_id, wipe=everything, restores=everything, deleted=set() if everything else changes.deleted)
    for key, (_, seq, created_us) in changes.objects.items():
        row = rows.object_row(cluster_id, key, build_manifest(changes, key), seq, created_us)
        row.created_us = changes.created_us.get(key, row.created_us)
        (written.inserted if everything or key in changes.added else written.replaced).append(row)
    written.replaced += _build_merged_rows(cluster_id, changes)
    _update_pod_status(written, simulation, changes)
    _resolve_custom_owners(written, simulation)
    if not everything:
        written.owner_kinds = find_dependents_owner_kinds(simulation, changes.objects.keys() | changes.deleted)
        update_starting_pods(written, simulation, changes)
    _sum_nodes(written, simulation, set(nodes))
    written.patched = dict(_build_patched_manifests(cluster_id, changes))
    if changes.configuration is not None:
        written.profiles = rows.profile_rows(cluster_id, changes.configuration, changes.configuration_seq)
    return written


def build_manifest(changes: Changes, key: ObjectKey) -> dict[str, Any]:
    """Return the manifest of one of `changes.objects` as its row stores it, with a pod's node and nomination."""
    manifest = changes.objects[key].manifest
    if key[0] == "Pod" and (patch := changes.patches.get(key[1:])):
        return rows.apply_scheduling_patch(manifest, patch)
    return manifest


def _resolve_custom_owners(written: Rows, simulation: Simulation) -> None:
    """Correct `owner_kind` in the inserted and replaced rows whose controller is a custom resource."""
    for row in (*written.inserted, *written.replaced):
        if isinstance(row, Pod | KubeObject) and row.owner_kind and row.owner_kind not in KINDS:
            row.owner_kind = find_owner_kind(simulation, row.object_key)


def _update_pod_status(written: Rows, simulation: Simulation, changes: Changes) -> None:
    """Add the current scheduling status of each changed pod to `written`, for the pod table and the queue table."""
    inserted = {(row.namespace, row.name): row for row in written.inserted if isinstance(row, Pod)}
    for key, updates in changes.pods.items():
        name = "/".join(key)
        queued, pod = simulation.queued(name), simulation.pod(name)
        if queued is None:
            written.unqueued.append(name)
        else:
            written.queued.append(rows.queue_row(written.cluster_id, queued))
            updates = {**updates, "attempts": queued.entry.attempts}
        if pod is None:
            continue
        standing = {**updates, "queue": queued.place if queued else "", "message": simulation.last_message(name)}
        standing |= build_status_columns(simulation, name)
        if row := inserted.get(key):
            for column, value in standing.items():
                setattr(row, column, value)
        else:
            written.moved[key] = standing


def build_status_columns(simulation: Simulation, pod: str) -> dict[str, Any]:
    """Return a pod's node, nominated node, phase and status, as kubectl shows them in this state."""
    return rows.truncate_columns(Pod, columns.build_scheduling_columns(report_pod(simulation, simulation.pods[pod])))


def update_starting_pods(written: Rows, simulation: Simulation, changes: Changes) -> None:
    """Add to `written` the status of the bound pods that have not started, where it may change without a pod's event.

    That is so for all of them if the configuration has changed, and else for those on added or deleted nodes.
    """
    nodes = [name for kind, _, name in changes.added | changes.deleted if kind == "Node"]
    if not nodes and changes.configuration is None:
        return
    pending = Pod.objects.filter(cluster_id=written.cluster_id, phase="Pending").values_list("namespace", "name")
    if changes.configuration is None:
        keys = {key for chunk in chunks(nodes) for key in pending.filter(node_name__in=chunk).order_by()}
    else:
        keys = {*pending.exclude(node_name=""), *map(pod_key, simulation.work.readying)}
    for key in keys - changes.pods.keys():
        if (name := "/".join(key)) in simulation.pods:  # another writer may have added the row since
            written.moved[key] = build_status_columns(simulation, name)


def _sum_nodes(written: Rows, simulation: Simulation, touched: set[str]) -> None:
    """Add to `written` the resource usage of its own node rows and of the `touched` nodes. This modifies `touched`."""
    for row in (*written.inserted, *written.replaced):
        if isinstance(row, Node):
            row.requested_milli_cpu, row.requested_memory, row.pod_count = usage_of(simulation, row.name)
            touched.discard(row.name)
    written.sums = {name: usage_of(simulation, name) for name in touched}


def usage_of(simulation: Simulation, node: str) -> tuple[int, int, int]:
    """Return the requested CPU (millicores), the requested memory (bytes) and the number of the pods on a node."""
    pods = simulation.cluster.pods_on(node)
    requested = [dict(pod.requested) for pod in pods]
    cpu, memory = (min(sum(one.get(name, 0) for one in requested), MAX_INT64) for name in ("cpu", "memory"))
    return cpu, memory, len(pods)


def _build_merged_rows(cluster_id: int, changes: Changes) -> Iterable[rows.Row]:
    """Yield new rows for patched objects, by applying the patches to their stored manifests."""
    for kind in {key[0] for key in changes.merges}:
        for namespace, names in by_namespace([key[1:] for key in changes.merges if key[0] == kind]):
            for name, manifest, created_us, _ in load_object_rows(cluster_id, table_of(kind), kind, namespace, names):
                merges = changes.merges[kind, namespace, name]
                merged = reduce(merge_patch, merges.patches, manifest)
                if patch := changes.patches.get((namespace, name)) if kind == "Pod" else None:
                    merged = rows.apply_scheduling_patch(merged, patch)
                yield rows.object_row(cluster_id, (kind, namespace, name), merged, merges.seq, created_us)


def _build_patched_manifests(cluster_id: int, changes: Changes) -> Iterable[tuple[PodKey, str]]:
    """Yield the key and updated JSON manifest of each stored pod that the batch only binds or nominates."""
    written = changes.objects.keys() | changes.merges.keys()
    keys = [key for key in changes.patches if ("Pod", *key) not in written]
    for namespace, names in by_namespace(keys):
        for name, manifest, *_ in load_object_rows(cluster_id, Pod, "Pod", namespace, names):
            key = (namespace, name)
            yield key, msgspec.json.encode(rows.apply_scheduling_patch(manifest, changes.patches[key])).decode()
