"""A node and its pods, in the order in which kube-scheduler stores them. Source: v1.34.1 framework/types.go."""

from collections.abc import Iterable, Mapping

from scheduler.engine.cluster.pod_accounting import Accounting, adapt_pod
from scheduler.engine.cluster.pod_info import HostPort, PodInfo
from scheduler.engine.objects import Node


class NodeInfo:
    """A node with its pods and used host ports. `node` is None if the node was deleted but still has pods.

    `epoch` is the copy-on-write generation that may modify this object. `pods` is in arrival order, but a removal moves
    the last pod into the gap. `ports` is a set: removing one pod frees a port even if another pod uses the same one.
    """

    __slots__ = ("_requests", "epoch", "name", "node", "pods", "ports")

    def __init__(self, name: str, node: Node | None = None, epoch: int = 0) -> None:
        self.name = name
        self.node = node
        self.pods: list[PodInfo] = []
        self.ports: set[HostPort] = set()
        self.epoch = epoch
        self._requests: dict[str, int] | None = None

    def sum_requests(self) -> Mapping[str, int]:
        """Return what the scheduler counts for the pods together, by resource. Do not modify it."""
        if self._requests is None:
            totals: dict[str, int] = {}
            for pod in self.pods:
                for name, amount in pod.requested:
                    totals[name] = totals.get(name, 0) + amount
            self._requests = totals
        return self._requests

    def clone(self, epoch: int = 0) -> NodeInfo:
        copy = NodeInfo(self.name, self.node, epoch)
        copy.pods = list(self.pods)
        copy.ports = set(self.ports)
        return copy

    def add(self, pod: PodInfo) -> None:
        self._requests = None
        self.pods.append(pod)
        self.ports.update(pod.ports)

    def remove(self, pod: PodInfo) -> None:
        """Remove a pod and free its host ports. Raise ValueError if it is not on this node."""
        place = self._place_of(pod)
        self._requests = None
        last = self.pods.pop()
        if place < len(self.pods):
            self.pods[place] = last
        self.ports.difference_update(pod.ports)

    def _place_of(self, pod: PodInfo) -> int:
        if pod in self.pods:
            return self.pods.index(pod)
        place = next((place for place, other in enumerate(self.pods) if other.key == pod.key), None)
        if place is None:
            raise ValueError(f"pod {pod.key} is not on node {self.name}")
        return place

    def adapt_pods(self, accounting: Accounting) -> list[tuple[PodInfo, PodInfo]]:
        """Apply `adapt_pod` to each pod, and return the (old, new) pairs of those that changed."""
        self._requests = None
        before, self.pods = self.pods, [adapt_pod(pod, accounting) for pod in self.pods]
        changed = [(old, new) for old, new in zip(before, self.pods, strict=True) if old is not new]
        if changed:
            self.ports = {port for pod in self.pods for port in pod.ports}
        return changed

    def patched(self, added: Iterable[PodInfo], removed: Iterable[PodInfo]) -> NodeInfo:
        """Return a copy without the `removed` pods and with the `added` ones."""
        copy = self.clone()
        for pod in removed:
            copy.remove(pod)
        for pod in added:
            copy.add(pod)
        return copy
