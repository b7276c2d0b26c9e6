"""A program chooses whether a drain or a deletion forces a pod off a node that is not ready."""

import pytest

from scheduler import services
from tests.what_if.manifests import node, running, workload

REMOVALS = {
    "drain": lambda pk, forces: services.nodes_drain(pk, ["a"], forces=forces),
    "delete": lambda pk, forces: services.objects_delete(pk, [("Pod", "default", "db-0")], forces=forces),
}


@pytest.mark.django_db
@pytest.mark.parametrize("forces", [True, False])
@pytest.mark.parametrize("removal", REMOVALS)
def test_a_pod_stays_terminating_unless_it_is_forced(removal, forces):
    lost = node("a")
    lost["status"]["conditions"] = [{"type": "Ready", "status": "Unknown"}]
    cluster = services.cluster_create("shop", [lost, *running(workload("StatefulSet", "db", 1), "a")])
    REMOVALS[removal](cluster.pk, forces)
    left = cluster.pods.filter(node_name="a").values_list("status", flat=True)
    assert list(left) == ([] if forces else ["Terminating"])
