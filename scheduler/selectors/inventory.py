"""The workloads and node pools of a stored cluster. They are cached until the next event: do not modify them."""

from datetime import datetime

from scheduler import store
from scheduler.analysis.pools import PoolSummary, summarize_pools
from scheduler.analysis.workloads import WorkloadSummary, is_workload, summarize_workloads
from scheduler.engine.objects import ObjectKey
from scheduler.models import Cluster
from scheduler.store.cache import LRUCache

_workloads: LRUCache[tuple[int, datetime, int, str], dict[ObjectKey, WorkloadSummary]] = LRUCache(4)
_pools: LRUCache[tuple[int, datetime, int], list[PoolSummary]] = LRUCache(4)


def get_workloads(cluster: Cluster, namespace: str = "") -> dict[ObjectKey, WorkloadSummary]:
    """Return the top-level owners of the cluster or of `namespace`, by namespace and name. A bare pod is not one."""

    def summarize() -> dict[ObjectKey, WorkloadSummary]:
        with store.reading(cluster.pk, cluster.seq) as simulation:
            summaries = summarize_workloads(simulation, namespace)
        keys = sorted(filter(is_workload, summaries), key=lambda key: (key[1:], key[0]))
        return {key: summaries[key] for key in keys}

    return _workloads.get_or_create((cluster.pk, cluster.created, cluster.seq, namespace), summarize)


def get_pools(cluster: Cluster) -> list[PoolSummary]:
    def summarize() -> list[PoolSummary]:
        with store.reading(cluster.pk, cluster.seq) as simulation:
            return summarize_pools(simulation)

    return _pools.get_or_create((cluster.pk, cluster.created, cluster.seq), summarize)
