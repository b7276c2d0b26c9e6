"""Finds pods that share a volume which only one node can attach. The scheduler ignores this; the pod then cannot start.

Source: v1.34.1 pkg/controller/volume/attachdetach/reconciler, pkg/volume/util (IsMultiAttachAllowed).
"""

from collections import defaultdict
from collections.abc import Iterator
from typing import NamedTuple, cast

from scheduler.engine.objects import CSIDriver, PersistentVolume, PersistentVolumeClaim, Pod
from scheduler.engine.objects.base import namespace_of
from scheduler.engine.state.state import SimulationState
from scheduler.engine.volumes.claims import iter_claim_names

_ATTACHED_IN_TREE = (
    "gce_persistent_disk",
    "aws_elastic_block_store",
    "azure_disk",
    "cinder",
    "portworx_volume",
    "vsphere_volume",
)


class SharedClaim(NamedTuple):
    """A claim of `pod` that `other` uses too, and that only one node can attach. Both pods have a node."""

    pod: Pod
    claim: str
    other: Pod

    @property
    def is_conflict(self) -> bool:
        """Whether `pod` gets a Multi-Attach error for as long as `other` exists."""
        return self.pod.node_name != self.other.node_name


def attaches_to_one_node(state: SimulationState, namespace: str, name: str) -> bool:
    """Return whether the claim's volume must be attached, and allows that on only one node at a time."""
    claim = state.cluster.get("PersistentVolumeClaim", namespace, name)
    if not isinstance(claim, PersistentVolumeClaim):
        return False
    volume = state.cluster.get("PersistentVolume", "", claim.spec.volume_name or "")
    if not isinstance(volume, PersistentVolume):
        return False
    if {"ReadWriteMany", "ReadOnlyMany"}.intersection(volume.spec.access_modes or ()):
        return False
    if volume.spec.csi is None:
        return any(getattr(volume.spec, source) for source in _ATTACHED_IN_TREE)
    driver = state.cluster.get("CSIDriver", "", str(volume.spec.csi.get("driver")))
    return not isinstance(driver, CSIDriver) or driver.spec.attach_required is not False


def describe_attachment(claim: str, other: str) -> str:
    return f"Its ReadWriteOnce claim {claim} is still attached to the node of {other}"


def describe_conflict(claim: str, other: str) -> str:
    sequel = "The new pod is scheduled, but cannot start until that pod is gone (Multi-Attach error)."
    return f"{describe_attachment(claim, other)}. {sequel}"


class ClaimUsers:
    """An index of the pods that use each claim. Call `add` for each pod that gets a node."""

    def __init__(self, state: SimulationState, index: dict[str, defaultdict[str, set[str]]] | None = None) -> None:
        self._state = state
        self._by_namespace = {} if index is None else index

    def add(self, pod: Pod) -> None:
        for name, _ in iter_claim_names(pod, ephemeral=False):
            self._get_index(namespace_of(pod))[name].add(pod.key)

    def iterate_users(self, pod: Pod) -> Iterator[Pod]:
        """Yield the pods that use one of this pod's claims."""
        for name, _ in iter_claim_names(pod, ephemeral=False):
            yield from self.iterate_claim_users(namespace_of(pod), name)

    def iterate_claim_users(self, namespace: str, claim: str) -> Iterator[Pod]:
        for pod in filter(None, map(self._state.pod, sorted(self._get_index(namespace)[claim]))):
            if any(name == claim for name, _ in iter_claim_names(pod)):  # a pod may have been replaced by a namesake
                yield pod

    def find_shared(self, pod: Pod) -> Iterator[SharedClaim]:
        """Yield each other pod that has a node and uses one of this pod's single-node volumes.

        A pod elsewhere that never started is left out if the volume is in use on this pod's node.
        """
        for name, _ in iter_claim_names(pod, ephemeral=False):
            if attaches_to_one_node(self._state, namespace_of(pod), name):
                users = map(self._state.pod, sorted(self._get_index(namespace_of(pod))[name] - {pod.key}))
                others = [other for other in users if other and other.node_name and not other.is_finished]
                if any(other.node_name == pod.node_name and _has_started(other) for other in others):
                    others = [other for other in others if other.node_name == pod.node_name or _has_started(other)]
                yield from (SharedClaim(pod, name, other) for other in others)

    def _get_index(self, namespace: str) -> defaultdict[str, set[str]]:
        if namespace not in self._by_namespace:
            index = self._by_namespace[namespace] = defaultdict(set)
            for pod in cast(list[Pod], self._state.list_namespace("Pod", namespace)):
                for name, _ in iter_claim_names(pod, ephemeral=False):
                    index[name].add(pod.key)
        return self._by_namespace[namespace]


def _has_started(pod: Pod) -> bool:
    return pod.status is None or pod.status.phase != "Pending"
