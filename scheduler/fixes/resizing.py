"""Lowers a running pod's requests in place, so that its Deployment can roll on a full node without an outage."""

from collections.abc import Sequence

import msgspec

from scheduler.analysis.workloads.summaries import summarize_workload
from scheduler.engine.framework.fixes.change import Put, pod_key
from scheduler.engine.framework.fixes.manifests import apply_puts
from scheduler.engine.framework.fixes.requests import is_guaranteed
from scheduler.engine.objects import Node, ObjectKey, Pod
from scheduler.engine.objects.base import Manifest
from scheduler.engine.objects.nested import get_path
from scheduler.engine.objects.nodes import is_linux
from scheduler.engine.objects.patch import reset_pod
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.owners import controller_of
from scheduler.engine.values.requests import CPU, MEMORY
from scheduler.fixes.queue_pruning import fits_anywhere

_RESIZABLE = {("requests", CPU), ("requests", MEMORY)}


def list_pods_to_resize(state: Simulation, key: ObjectKey, pod: Pod, puts: Sequence[Put]) -> list[Pod]:
    """Return the replicas on the running pod's node if its replacement has no room until they are resized, else [].

    A resize cannot change the QoS class, and Windows does not support it.
    """
    if key[0] != "Deployment" or not pod.node_name or any(put.path[-2:] not in _RESIZABLE for put in puts):
        return []
    node = state.cluster.get("Node", "", pod.node_name)
    is_supported = state.settings.behavior.resizes_pods and isinstance(node, Node) and is_linux(node)
    is_rolling = get_path(state.get_manifest(key), ("spec", "strategy", "type")) != "Recreate"
    if not is_supported or not is_rolling or is_guaranteed(pod):
        return []
    if fits_anywhere(state, msgspec.convert(reset_pod(apply_puts(state.get_manifest(pod_key(pod)), puts)), Pod)):
        return []
    replicas = (replica for replica in summarize_workload(state, key).pods if replica.node_name == pod.node_name)
    return [replica for replica in replicas if controller_of(replica) == controller_of(pod)]


def resize_pod(manifest: Manifest, puts: Sequence[Put]) -> Manifest:
    """Return the pod after the kubelet has carried out the resize: its status no longer holds the old requests."""
    released = [
        Put(("status", group, index, field))
        for group in ("containerStatuses", "initContainerStatuses")
        for index in range(len(get_path(manifest, ("status", group)) or ()))
        for field in ("resources", "allocatedResources")
    ]
    return apply_puts(manifest, [*puts, *released])
