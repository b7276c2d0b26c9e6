"""Builds a cluster's state, or an unstarted cycle, from manifests and vectors."""

from scheduler.conformance.cycles import _load_cycle
from scheduler.engine.admission.admission import admit_all
from scheduler.engine.cluster.state import ClusterState
from scheduler.engine.cycle.schedule_one import Cycle
from scheduler.engine.objects import Pod, decode
from scheduler.engine.objects.base import Manifest


def cluster_of(manifests: list[Manifest]) -> ClusterState:
    """Build a cluster state from manifests, leaving out finished pods."""
    cluster = ClusterState()
    for kind, manifest in admit_all(manifests):
        one = decode(kind, manifest)
        if not (isinstance(one, Pod) and one.is_finished):
            cluster.add(kind, one)
    return cluster


def vector_cycle(vector: Manifest) -> tuple[Cycle, ClusterState]:
    """Return the unstarted scheduling cycle and the cluster of a `cycle`, `preemption`, `volume` or `large` vector.

    The cycle checks all nodes, starting at the first.
    """
    cycle, simulation = _load_cycle(vector)
    return cycle, simulation.cluster
