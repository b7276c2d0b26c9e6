"""Reads what the board's picture needs from one state, and keeps that for the events that are looked at."""

from typing import NamedTuple

from dashboard.common.colours import get_owner_key, get_style_colour
from dashboard.picture.workloads import WorkloadIndex, build_workload_index, index_confined_workloads
from dashboard.uniteddeployments.presenters.colours import find_subset_styles
from scheduler import store
from scheduler.analysis.node_bricks import PictureNode, read_nodes
from scheduler.engine.objects import Pod
from scheduler.engine.state.state import SimulationState
from scheduler.models import Cluster
from scheduler.store.cache import LRUCache

_CACHED_MOMENTS = 6  # of large clusters, as for the board's state


class _Moment(NamedTuple):
    nodes: list[PictureNode]
    workloads: WorkloadIndex
    confined: dict[str, WorkloadIndex]


def _measure_moment(moment: _Moment) -> int:
    return sum(1 + len(node.bricks or ()) for node in moment.nodes)


_moments: LRUCache[tuple[object, ...], _Moment] = LRUCache(_CACHED_MOMENTS, _measure_moment)


def read_coloured_nodes(state: SimulationState) -> list[PictureNode]:
    """Return the nodes, with the colours that the UnitedDeployments' pages give their subsets."""
    styles = find_subset_styles(state)

    def get_colour(pod: Pod) -> int:
        return get_style_colour(styles.get(get_owner_key(pod), 0))

    return read_nodes(state, get_colour=get_colour)


def has_moment(cluster: Cluster, seq: int) -> bool:
    return _moments.get((cluster.pk, cluster.created, seq)) is not None


def load_moment(cluster: Cluster, seq: int) -> _Moment:
    def read_moment() -> _Moment:
        with store.reading(cluster.pk, seq) as state:
            nodes = read_coloured_nodes(state)
            return _Moment(nodes, build_workload_index(state), index_confined_workloads(state, nodes))

    return _moments.get_or_create((cluster.pk, cluster.created, seq), read_moment)
