"""Clusters with a pod whose attempts its page explains."""

import pytest

from dashboard.pods.presenters.evidence import _cache
from scheduler import services
from scheduler.models import Cluster
from tests.scheduler.builders import a_cluster, a_node, a_pod

SECOND_US = 1_000_000
TAINT = {"spec": {"taints": [{"key": "dedicated", "value": "ml", "effect": "NoSchedule"}]}}


@pytest.fixture
def cluster():
    """`big` was refused twice; before its second attempt two nodes came."""
    cluster = a_cluster(nodes=3, pods=1, bound=3, name="why", more=[a_pod("big", cpu="9")])
    for _ in range(2):
        services.cycle_step(cluster.pk)
    services.objects_apply(cluster.pk, [a_node("extra", cpu="8"), a_node("ml-1", cpu="16") | TAINT], actor="mira")
    services.clock_advance(cluster.pk, Cluster.objects.get(pk=cluster.pk).now_us + 400 * SECOND_US)
    services.cycle_step(cluster.pk)
    cluster.refresh_from_db()
    _cache.clear()
    return cluster


@pytest.fixture
def site_of_two():
    """`large` has more room, but a taint that puts off; `closed` is tainted for good."""
    put_off = {"spec": {"taints": [{"key": "spot", "value": "", "effect": "PreferNoSchedule"}]}}
    more = [
        a_node("small", cpu="4"),
        a_node("large", cpu="64") | put_off,
        a_node("closed") | TAINT,
        a_pod("p", cpu="3"),
    ]
    cluster = a_cluster(nodes=0, pods=0, bound=0, name="why", more=more)
    services.cycle_step(cluster.pk)
    return cluster
