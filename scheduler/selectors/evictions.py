"""Preview the effect of draining or deleting nodes, within size and time limits that suit a web request."""

from time import monotonic
from typing import Any

from scheduler import store
from scheduler.engine.commands import DrainNodes
from scheduler.engine.commands import DrainNodes as DeleteNodes
from scheduler.engine.errors import PodiumError, Refused
from scheduler.engine.simulation.simulation import Simulation
from scheduler.models import Cluster
from scheduler.services.resources.coverage import list_unlogged_omissions
from scheduler.store.cache import LRUCache
from scheduler.what_if.preview import EvictionPreview, build_unknown_preview, simulate_evictions
from scheduler.what_if.run import Progress

MAX_OBJECTS, SECONDS, CACHE_SIZE = 40_000, 10, 8
_cache: LRUCache[Any, EvictionPreview] = LRUCache(CACHE_SIZE)


def preview_evictions(simulation: Simulation, cluster_id: int, command: DrainNodes | DeleteNodes) -> EvictionPreview:
    """Simulate a node drain or deletion and return what would happen to the evicted pods.

    The outcome is `unknown` if the cluster is too large or the simulation fails or times out. The result is cached: do
    not modify it.
    """
    identity = store.get_identity(cluster_id)
    omissions = list_unlogged_omissions(Cluster.objects.get(pk=cluster_id), simulation.settings)
    key = identity, simulation.seq, command, omissions
    try:
        return _cache.get_or_create(
            key, lambda: simulate_evictions(simulation, command, limit_preview(simulation), omissions)
        )
    except PodiumError as error:  # not cached, as a busy machine may be the cause
        return build_unknown_preview(simulation, command, str(error))


def limit_preview(simulation: Simulation) -> Progress:
    """Return a progress callback that raises `Refused` when time is up. Raise it at once for too large a cluster."""
    if len(simulation.pods) + len(simulation.cluster.infos) > MAX_OBJECTS:
        raise Refused(f"The forecast is limited to clusters with {MAX_OBJECTS:,} nodes and pods.")
    deadline = monotonic() + SECONDS

    def check_deadline(*_: object) -> None:
        if monotonic() > deadline:
            raise Refused(f"The forecast did not finish within {SECONDS} seconds.")

    return check_deadline
