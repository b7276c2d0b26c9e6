"""A program chooses whether a drain or a deletion forces a pod off a node that is not ready."""

import pytest

from scheduler import services
from tests.what_if.manifests import node, running, workload

REMOVALS = {
    "drain": lambda pk, seconds: services.nodes_drain(pk, ["a"], grace_seconds=seconds),
    "delete": lambda pk, seconds: services.objects_delete(
        pk, [("Pod", "default", "db-0")], grace_period_seconds=seconds
    ),
}


@pytest.mark.django_db
@pytest.mark.parametrize("forces", [True, False])
@pytest.mark.parametrize("removal", REMOVALS)
def test_a_pod_stays_terminating_unless_it_is_forced(removal, forces):
    lost = node("a")
    lost["status"]["conditions"] = [{"type": "Ready", "status": "Unknown"}]
    cluster = services.cluster_create("shop", [lost, *running(workload("StatefulSet", "db", 1), "a")])
    REMOVALS[removal](cluster.pk, 0 if forces else -1)
    left = cluster.pods.filter(node_name="a").values_list("status", flat=True)
    assert list(left) == ([] if forces else ["Terminating"])
