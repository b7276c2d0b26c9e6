"""Tells which Pending pods fare alike, so that one attempt stands for all of them."""

from collections.abc import Hashable

import msgspec

from scheduler.analysis.causes.pod_labels import identify_labels
from scheduler.engine.cluster.pod_info import PodInfo
from scheduler.engine.objects import Pod
from scheduler.engine.state.owners import controller_of
from scheduler.engine.state.state import SimulationState
from scheduler.engine.workloads.clone_set import INSTANCE_ID
from scheduler.engine.workloads.indexes import INDEX_LABEL


def identify_shape(pod: Pod, state: SimulationState | None = None) -> Hashable:
    """Return a cache key that is equal for pods with the same diagnosis.

    A pod with claims or a nominated node gets its own key. Other volumes, such as tokens, have random names and are
    ignored. With `state`, so are a completion index and an instance ID that no rule tells apart.
    """
    info = PodInfo(pod)
    if info.has_volumes or pod.spec.resource_claims or pod.nominated_node_name:
        return pod.key
    spec = msgspec.json.encode(msgspec.structs.replace(pod.spec, volumes=None))
    labels = info.kind if state is None else identify_labels(state, info, (INDEX_LABEL, INSTANCE_ID))
    return labels, controller_of(pod), spec
