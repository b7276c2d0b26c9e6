"""A NodePool for which the cluster knows no instance type."""

import pytest

from scheduler.engine.autoscalers.karpenter.instance_types import build_catalog_manifest
from scheduler.engine.objects.karpenter import CatalogSpec, InstanceType
from scheduler.services.resources.objects import objects_apply
from tests.dashboard.board.frames.fetching import fetch_status
from tests.dashboard.board.status.status_line import read_note
from tests.dashboard.kube.client import PODS, build_pod
from tests.dashboard.kube.watches import switch_controllers

POOLS, TYPE_LABEL = "apis/karpenter.sh/v1/nodepools", "node.kubernetes.io/instance-type"


def build_pool(instance_type):
    node_class = {"group": "karpenter.k8s.aws", "kind": "EC2NodeClass", "name": "default"}
    requirements = [{"key": TYPE_LABEL, "operator": "In", "values": [instance_type]}]
    template = {"metadata": {"labels": {"pool": "batch"}}, "spec": {"nodeClassRef": node_class}}
    template["spec"]["requirements"] = requirements
    return {"metadata": {"name": "batch"}, "spec": {"template": template}}


def test_a_write_warns_while_the_pool_allows_no_known_type(kube):
    warning = "knows no instance type that NodePool batch allows"
    assert warning in kube.send("POST", f"{POOLS}?dryRun=All", build_pool("c5.large"))["Warning"]
    known = InstanceType("c5.large", {TYPE_LABEL: ("c5.large",)}, {"cpu": "2", "memory": "4Gi", "pods": "20"})
    objects_apply(kube.cluster.pk, [build_catalog_manifest(CatalogSpec(instance_types=(known,)))])
    assert "Warning" not in kube.send("POST", POOLS, build_pool("c5.large"))
    assert warning in kube.patch(f"{POOLS}/batch", build_pool("m5.large"), "merge")["Warning"]
    assert "Warning" not in kube.patch(f"{POOLS}/batch", {"spec": {"weight": 5}}, "merge")


@pytest.mark.slow
@pytest.mark.parametrize(("pods", "wanted"), [("a", "batch"), ("ab", "batch"), ("a", "other")])
def test_the_board_links_to_the_field_if_types_might_help(kube, admin_client, pods, wanted):
    switch_controllers(kube.cluster.pk, True)
    kube.create(POOLS, build_pool("c5.large"))
    for name in pods:
        kube.create(PODS, build_pod(name, nodeSelector={"pool": wanted}))
    forecast = fetch_status(admin_client, "lab")
    kube.run()
    ending = fetch_status(admin_client, "lab")
    assert "--instance-types" not in forecast + ending
    assert read_note(ending).startswith("NodePool batch allows no known instance type.") == (wanted == "batch")
    assert ('<a href="/c/lab/profiles/#h-autoscalers">Supply instance types</a>' in ending) == (wanted == "batch")
