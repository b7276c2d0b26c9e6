"""A Pending pod in an autoscaled cluster gets its true cause, and fixes that are tried with the autoscaler."""

import json

import pytest

from tests.autoscaler_inputs import POOL, TYPE, ZONE, require
from tests.diagnosis.autoscaled import ARCH, CORES, FAMILY, TAINT, Dump
from tests.engine.karpenter.manifests import GPU, requiring
from tests.scheduler.commands import run

NO_OFFERING = "no instance type has the required offering"
AT_MAXIMUM = "pod didn't trigger scale-up: 1 max node group size reached"
APART = {
    "podAntiAffinity": {
        "requiredDuringSchedulingIgnoredDuringExecution": [
            {"topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": {"app": "api"}}}
        ]
    }
}


def roomy(*requirements, **template):
    return Dump().change_pool(100, *requirements, **template)


def launching():
    return Dump("nominated-launching")


RECORDED = {
    "limit-reached": ("down", "NodePool general is at its cpu limit"),
    "nominated-launching": ("waiting", "A node is on its way: NodeClaim batch-mn2xb has yet to register"),
    "not-registering": ("down", "The new nodes of NodePool batch do not register"),
    "pool-not-ready": ("down", "NodePool batch is not ready: KWOKNodeClass missing does not exist"),
}

CAUSES = {
    "room within the limit": (roomy, "waiting", "Karpenter would add a node in NodePool general"),
    "limit that later rounds pass": (
        lambda: Dump().change_pool(20).change_pods(affinity=APART).scale(4).refuse("exceed limits for nodepool"),
        "waiting",
        "Karpenter would add a node",
    ),
    "long wait without a node": (
        lambda: roomy().age("Pod", "api", 600),
        "unexplained",
        "Karpenter should add a node in NodePool general, but has not",
    ),
    "missing pool": (
        lambda: Dump().drop("Event", "NodePool", "NodeClaim"),
        "unexplained",
        "Whether NodePool general can add a node is unknown",
    ),
    "stopped Karpenter": (
        lambda: roomy().stop_autoscaler("public.ecr.aws/karpenter/controller:1.14.1"),
        "down",
        "scaler is scaled to zero",
    ),
    "failed launch": (lambda: launching().fail_launch(), "down", "NodeClaim batch-mn2xb does not launch"),
    "machine that does not join": (
        lambda: launching().age("NodeClaim", "batch", 600),
        "down",
        "NodeClaim batch-mn2xb does not register",
    ),
    "new startup taint": (lambda: launching().join_tainted(), "waiting", "batch-mn2xb has yet to initialize"),
    "lasting startup taint": (
        lambda: launching().join_tainted().age("NodeClaim", "batch", 600),
        "down",
        "NodeClaim batch-mn2xb does not initialize",
    ),
    "no capacity": (
        lambda: (
            roomy()
            .report("Pod", "api", "Nominated", "Pod should schedule on: nodeclaim/general-x7k2p")
            .report("NodeClaim", "general-x7k2p", "InsufficientCapacityError", "insufficient capacity", "Warning")
        ),
        "down",
        "The cloud lacks capacity for NodePool general",
    ),
    "zone without capacity": (
        lambda: roomy().change_pods(nodeSelector={ZONE: "region-1c"}).lose_zone("region-1c"),
        "down",
        "NodePool general needs a machine for which the cloud has no capacity",
    ),
    "refusal that the simulation lacks": (
        lambda: roomy().change_pods(nodeSelector={ZONE: "region-1c"}).refuse(NO_OFFERING),
        "down",
        "NodePool general has no suitable instance type with capacity",
    ),
    "failing node class": (
        lambda: (
            roomy()
            .set_condition("KWOKNodeClass", "", "Ready", "False", "SubnetsNotFound", "no subnets")
            .set_condition("NodePool", "", "NodeClassReady", "False", "SubnetsNotFound")
        ),
        "down",
        "KWOKNodeClass default is not Ready",
    ),
    "group with room": (lambda: Dump().use_group(5), "waiting", "cluster-autoscaler would add a node in node group"),
    "group of unknown size": (Dump().use_group, "unexplained", "Whether node group general can add a node is unknown"),
    "stopped cluster-autoscaler": (
        lambda: Dump().use_group(5).stop_autoscaler("registry.k8s.io/autoscaling/cluster-autoscaler:v1.34.5"),
        "down",
        "scaler is scaled to zero",
    ),
}

FIXES = {
    "limit": (Dump, "is at its cpu limit", "Raise the cpu limit of NodePool general to 16"),
    "limit for some replicas": (
        lambda: Dump().change_pool(16).scale(6),
        "is at its cpu limit",
        "Raise the cpu limit of NodePool general to 22",
    ),
    "missing node class": (
        lambda: Dump("pool-not-ready"),
        "is not ready",
        "Point NodePool batch to KWOKNodeClass default",
    ),
    "taint": (
        lambda: (
            roomy().add_pool("data", labels={"team": "data"}, taints=[TAINT]).change_pods(nodeSelector={POOL: "data"})
        ),
        "NodePool data has the untolerated taint team=data:NoSchedule",
        "Add a toleration for team=data:NoSchedule",
    ),
    "taint of the pool with the device": (
        lambda: roomy().add_pool("gpu", taints=[TAINT], limit=0).change_pods({GPU: "1"}),
        "NodePool gpu has the untolerated taint",
        "Add a toleration for team=data:NoSchedule, and raise the cpu limit of NodePool gpu to 8",
    ),
    "architecture": (
        lambda: roomy().change_pods(nodeSelector={ARCH: "arm64"}),
        "does not allow kubernetes.io/arch In [arm64]",
        "Allow kubernetes.io/arch=arm64 in NodePool general",
    ),
    "instance type": (
        lambda: roomy().change_pods(**requiring(require(TYPE, "In", "g4dn.xlarge"))),
        "has no instance type with node.kubernetes.io/instance-type In [g4dn.xlarge]",
        "Allow karpenter.k8s.aws/instance-category=g in NodePool general",
    ),
    "label": (
        lambda: roomy().change_pods(nodeSelector={"role": "batch"}),
        "does not define the label role",
        "Label the nodes of NodePool general with role=batch",
    ),
    "misspelt label of an empty pool": (
        lambda: roomy().add_pool("batch", labels={"role": "batch"}).change_pods(nodeSelector={"role": "bacth"}),
        "NodePool batch does not allow role In [bacth]",
        "Change nodeSelector from role=bacth to role=batch",
    ),
    "size": (
        lambda: roomy(require(CORES, "Lt", "5")).change_pods({"cpu": "6"}),
        "has no instance type with cpu 6200m with DaemonSets",
        "Allow karpenter.k8s.aws/instance-cpu=8 in NodePool general",
    ),
    "DaemonSet overhead": (
        lambda: roomy().change_pods({"cpu": "7800m"}),
        "has no instance type with cpu 8 with DaemonSets",
        "Reduce CPU request to 7710m",
    ),
    "minValues": (
        lambda: roomy(require(FAMILY, "Exists", minValues=3)).change_pods({"cpu": "6"}),
        "cannot meet its minValues",
        "Lower minValues of karpenter.k8s.aws/instance-family to 1 in NodePool general",
    ),
    "zone of a volume": (
        lambda: roomy(require(ZONE, "In", "region-1a", "region-1b")).mount_volume("region-1c"),
        "which a volume needs",
        "Allow topology.kubernetes.io/zone=region-1c in NodePool general",
    ),
    "maximum": (
        lambda: Dump().use_group(4).scale(6),
        "Node group general is at its maximum size",
        "Raise the maximum size of node group general to 6",
    ),
    "maximum that only an Event shows": (
        lambda: Dump().use_group().report("Pod", "api", "NotTriggerScaleUp", AT_MAXIMUM),
        "Node group general is at its maximum size",
        "Raise the maximum size of node group general to at least 4",
    ),
}


@pytest.fixture
def call(capsys, tmp_path):
    def call(command, dump, *flags, with_types=True):
        ran = run(capsys, command, *dump.write(tmp_path, with_types=with_types), *flags)
        assert ran.out, ran.err
        return json.loads(ran.out) if "json" in flags else ran.out

    return call


@pytest.fixture
def diagnose(call):
    def diagnose(dump, *flags, **options):
        findings = call("diagnose", dump, "-o", "json", *flags, **options)["findings"]
        (finding,) = (finding for finding in findings if any(symptom["pods"] for symptom in finding["symptoms"]))
        assert [other["title"] for other in findings if other is not finding and other["status"] != "note"] == []
        return finding

    return diagnose


def tell(finding):
    return " ".join(item["text"] for item in (*finding["chain"], *finding["evidence"]))


@pytest.mark.parametrize("with_types", [True, False])
@pytest.mark.parametrize("name", RECORDED)
def test_a_dump_of_the_real_karpenter_gets_its_true_cause(diagnose, name, with_types):
    finding = diagnose(Dump(name), with_types=with_types)
    assert (finding["status"], finding["title"]) == RECORDED[name]


@pytest.mark.parametrize("name", CAUSES)
def test_the_cause_combines_the_simulation_with_what_the_cluster_reports(diagnose, name):
    build, status, title = CAUSES[name]
    finding = diagnose(build())
    assert (finding["status"], title in finding["title"]) == (status, True), finding["title"]


@pytest.mark.parametrize("name", FIXES)
def test_a_fix_for_the_nearest_pool_gets_every_replica_a_new_node(diagnose, name):
    build, title, fix = FIXES[name]
    finding = diagnose(build(), "--fixes")
    assert title in finding["title"]
    remedy = next(remedy for remedy in finding["remedies"] if remedy["title"] == fix)
    assert remedy["works"] is True
    assert " adds " in remedy["result"]
    assert not finding["fix"]["title"].startswith(("Add one node", "Add **"))
