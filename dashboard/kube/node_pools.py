"""Warns of a NodePool that can add no node in this cluster."""

from typing import cast

from dashboard.kube.moment import Moment
from scheduler.analysis.autoscaling.typeless_pools import lacks_types
from scheduler.engine.objects import decode
from scheduler.engine.objects.karpenter import NodePool
from scheduler.services.clients.api_requests import Written


def list_pool_warnings(cluster_id: int, written: Written) -> list[str]:
    pool = cast(NodePool, decode("NodePool", written.manifest))
    with Moment(cluster_id, written.committed.last_seq) as moment:
        if not lacks_types(moment.state, pool):
            return []
    return [
        f"This cluster knows no instance type that NodePool {pool.name} allows, so it adds no node. "
        "Supply instance types on Podium's Profiles page, under Node autoscalers"
    ]
