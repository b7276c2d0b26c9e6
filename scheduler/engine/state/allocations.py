"""What a kubelet has allocated to its pods, which is less or more than their specs say while a resize is pending.

Source: v1.34.3 pkg/kubelet/{allocation,lifecycle}.
"""

from collections import Counter
from collections.abc import Iterator, Mapping
from typing import NamedTuple

from msgspec.structs import replace

from scheduler.engine.cluster.pod_info import PodInfo
from scheduler.engine.objects import Container, Node, Pod, PodStatus
from scheduler.engine.objects.pods import ResourceRequirements
from scheduler.engine.state.state import SimulationState
from scheduler.engine.values.requests import (
    CPU,
    EPHEMERAL_STORAGE,
    MEMORY,
    PODS,
    is_extended_resource,
    node_allocatable,
    pod_requests,
)


class Shortage(NamedTuple):
    """A resource of which a node has too little left, in the scheduler's units."""

    resource: str
    requested: int
    used: int
    capacity: int

    def describe(self) -> str:
        figures = f"requested: {self.requested}, used: {self.used}, capacity: {self.capacity}"
        return f"Node didn't have enough resource: {self.resource}, {figures}"


def read_allocations(pod: Pod) -> dict[str, ResourceRequirements]:
    """Return the resources that the status reports, by container."""
    status, found = pod.status or PodStatus(), {}
    for container in (*(status.container_statuses or ()), *(status.init_container_statuses or ())):
        if container.allocated_resources is not None:
            limits = container.resources and container.resources.limits
            found[container.name] = ResourceRequirements(container.allocated_resources, limits)
        elif container.resources is not None:
            found[container.name] = container.resources
    return found


def build_allocated_pod(pod: Pod) -> Pod:
    """Return the pod with the resources in its spec that its kubelet has allocated."""
    allocations = read_allocations(pod)

    def allocate(containers: list[Container] | None) -> list[Container]:
        return [replace(item, resources=allocations.get(item.name, item.resources)) for item in containers or ()]

    containers, initializers = allocate(pod.spec.containers), allocate(pod.spec.init_containers)
    return replace(pod, spec=replace(pod.spec, containers=containers, init_containers=initializers))


def find_shortage(state: SimulationState, pod: Pod, node: Node) -> Shortage | None:
    """Return the first resource that the node's other pods leave too little of for this one."""
    return next(iterate_shortages(state, pod, node), None)


def iterate_shortages(state: SimulationState, pod: Pod, node: Node) -> Iterator[Shortage]:
    """Yield each resource that the node's other pods leave too little of for this one.

    A kubelet ignores an extended resource that its node does not have.
    """
    allocatable, requests, used = node_allocatable(node), {**pod_requests(pod), PODS: 1}, Counter[str]()
    for other in state.cluster.pods_on(node.name):
        if other.key != pod.key:
            used.update({**measure_allocation(other), PODS: 1})
    for name in dict.fromkeys((PODS, CPU, MEMORY, EPHEMERAL_STORAGE, *sorted(requests))):
        if is_extended_resource(name) and name not in allocatable:
            continue
        requested, capacity = requests.get(name, 0), allocatable.get(name, 0)
        if requested and requested > capacity - used[name]:
            yield Shortage(name, requested, used[name], capacity)


def measure_allocation(info: PodInfo) -> Mapping[str, int]:
    """Return the requests that the pod's kubelet counts, in the scheduler's units."""
    return info.requests if info.placed is info.shape.placed else pod_requests(build_allocated_pod(info.pod))
