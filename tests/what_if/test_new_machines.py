"""Added nodes support `ok` only if the input suggests that they start, and are what was simulated."""

import pytest
from msgspec.structs import replace

from scheduler.engine.objects import merge_patch
from scheduler.engine.objects.karpenter import CatalogSpec
from tests.autoscaler_inputs import a_node_class, a_pool, require
from tests.engine.autoscalers.karpenter.manifests import instance_type
from tests.engine.autoscalers.node_group_world import EKS
from tests.what_if.asking import ask
from tests.what_if.manifests import deployment, running
from tests.what_if.node_pools import TYPES, WEB, a_cluster

ARCH, GPU = "kubernetes.io/arch", "nvidia.com/gpu"
STARTUP = {"startupTaints": [{"key": "example.com/agent", "effect": "NoSchedule"}]}
RESERVED = {"systemReserved": {"cpu": "1"}}
DISKS = [{"deviceName": "/dev/xvda", "ebs": {"volumeSize": "10Gi"}}]
NO_DRIFT = {"disruption": {"consolidateAfter": "1m", "budgets": [{"nodes": "0", "reasons": ["Drifted"]}]}}
DELETED = {"metadata": {"deletionTimestamp": "2020-01-01T00:00:00Z", "finalizers": ["example.com/wait"]}}
SERVED = {"uid": "00000000-0000-0000-0000-000000000000", "creationTimestamp": "2020-01-01T00:00:00Z"}


def with_image(architecture):
    return a_node_class(status={"amis": [{"requirements": [{"key": ARCH, "values": [architecture]}]}]})


def assert_doubt(result, doubt):
    assert result.launches
    assert result.verdict == ("unknown" if doubt else "ok")
    assert doubt in " ".join(result.unknowns)


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("node_class", "release", "doubt"),
    [
        (merge_patch(a_node_class(), DELETED), [], "is being deleted"),
        (a_node_class(status={"conditions": [{"type": "Ready", "status": "Unknown"}]}), [], "is not ready yet"),
        (a_node_class(), [a_pool(template={"nodeClassRef": {"name": "mian"}})], "mian, which is not in the input"),
        (a_node_class(), [a_pool(template=STARTUP)], "the new startup taint example.com/agent"),
        (a_node_class(kubelet={"maxPods": 1}), [], "allows 1 pod on a node"),
        (a_node_class(kubelet={"maxPods": 2}), [], ""),
        (a_node_class(), [a_node_class(kubelet=RESERVED)], "other values of systemReserved"),
        (a_node_class(kubelet=RESERVED), [], ""),
        (a_node_class(), [a_node_class(blockDeviceMappings=DISKS), a_pool(spec=NO_DRIFT)], ""),
        (a_node_class(), [a_node_class(blockDeviceMappings=DISKS)], "as drifted"),
    ],
)
@pytest.mark.parametrize("types", [TYPES, None], ids=["supplied", "observed"])
def test_the_node_class_and_the_pool_must_deliver_the_simulated_node(node_class, release, doubt, types):
    assert_doubt(ask(a_cluster(a_pool(), node_class), "apply", [*WEB, *release], instance_types=types), doubt)


@pytest.mark.parametrize(("allowed", "launched"), [(("spot", "on-demand"), "spot"), (("on-demand",), "on-demand")])
def test_a_pool_that_lists_spot_launches_it_although_no_spot_node_is_left(allowed, launched):
    pool = a_pool(requirements=[require("karpenter.sh/capacity-type", "In", *allowed)])
    assert {launch.capacity_type for launch in ask(a_cluster(pool), "apply", WEB).launches} == {launched}


def test_a_startup_taint_that_todays_nodes_have_lost_is_no_doubt():
    assert_doubt(ask(a_cluster(a_pool(template=STARTUP)), "apply", WEB), "")


@pytest.mark.parametrize(
    ("selector", "doubt"),
    [({ARCH: "amd64"}, ""), ({ARCH: "arm64"}, "no image for arm64"), ({"kubernetes.io/os": "windows"}, "no Windows")],
)
def test_the_node_class_needs_an_image_for_the_machine(selector, doubt):
    types = CatalogSpec((replace(instance_type("m.any", 8), requirements={}),))
    release = [deployment("web", 1, "3", nodeSelector=selector)]
    assert_doubt(ask(a_cluster(a_pool(), with_image("amd64")), "apply", release, instance_types=types), doubt)


@pytest.mark.parametrize(
    ("daemon", "tolerates", "doubt"),
    [("logs", True, "named like a device plugin"), ("device-plugin", False, "tolerates"), ("device-plugin", True, "")],
)
def test_a_device_needs_a_plugin_that_can_run_on_the_new_node(daemon, tolerates, doubt):
    types, tolerations = CatalogSpec((instance_type("g.large", 8, gpus=1),)), [{"operator": "Exists"}]
    daemon_set = deployment(daemon, 1, "10m", image=daemon, tolerations=tolerations * tolerates)
    daemon_set = merge_patch(daemon_set, {"kind": "DaemonSet", "metadata": SERVED, "spec": {"replicas": None}})
    trainer = deployment("trainer", 1, tolerations=tolerations)
    trainer["spec"]["template"]["spec"]["containers"][0]["resources"] = {"limits": {GPU: "1"}}
    pool = a_pool(template={"taints": [{"key": "gpu", "effect": "NoSchedule"}]})
    assert_doubt(ask(a_cluster(pool, daemon_set), "apply", [trainer], instance_types=types), doubt)


@pytest.mark.parametrize(("labelled", "doubt"), [(1, "only some nodes of group"), (3, "")])
def test_a_label_that_only_some_nodes_of_a_group_have_may_be_missing_from_new_ones(labelled, doubt):
    objects = a_cluster(labels={EKS: "web"})
    objects[:labelled] = [merge_patch(node, {"metadata": {"labels": {"disk": "ssd"}}}) for node in objects[:labelled]]
    release = [deployment("web", 1, "3", nodeSelector={"disk": "ssd"})]
    assert_doubt(ask(objects, "apply", release, node_groups=("web:1:9",)), doubt)


@pytest.mark.parametrize(
    ("flag", "verdict"),
    [("--cores-total=0:15", "fails"), ("--cores-total=0:16", "ok"), ("--memory-total=0:1", "fails")],
)
def test_a_group_does_not_grow_past_the_limits_of_the_whole_cluster(flag, verdict):
    autoscaler = deployment("autoscaler", 1, "10m", image="example.com/cluster-autoscaler:1")
    autoscaler["spec"]["template"]["spec"]["containers"][0]["args"] = [flag]
    objects = [*a_cluster(labels={EKS: "web"}), *running(autoscaler, "a")]
    assert ask(objects, "apply", WEB, node_groups=("web:1:9",)).verdict == verdict
