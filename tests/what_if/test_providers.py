"""Questions about clusters on GKE, AKS and EKS."""

import json
from copy import deepcopy

import pytest

from scheduler.diagnosis.pods import Diagnoser
from scheduler.engine.objects.karpenter import POOL_LABEL
from scheduler.engine.objects.providers import COMPUTE_TYPE, GKE_POOL
from scheduler.reports.controls import word_for_page
from tests.autoscaler_inputs import TYPE, a_machine
from tests.manifests.anonymising import anonymise_input
from tests.scheduler.commands import run
from tests.what_if.asking import ask, load
from tests.what_if.manifests import (
    ZONE,
    apart,
    budget,
    deployment,
    mounting,
    node,
    pod,
    running,
    spread,
    volume_and_claim,
    workload,
)

AKS, DISK_ZONE = "kubernetes.azure.com/", "topology.disk.csi.azure.com/zone"
WEB = [deployment("web", 1, "3")]
QUESTIONS = [("apply", {"manifest": WEB}), ("drain", {"selector": f"{ZONE}=a"}), ("outage", {"each": ZONE})]
AUTOPILOT = {"prefix": "gk3-"}


def a_cluster(label=GKE_POOL, pool="main", prefix="", **spec):
    """Three full nodes, one in each zone."""
    nodes = [node(prefix + zone, zone, labels={label: pool}) for zone in "abc"]
    return [*nodes, *running(deployment("old", 3, "3", **spec), *(prefix + zone for zone in "abc"))]


def decide(objects, release):
    """Return the verdict, which must be the same once both are anonymised."""
    hidden, _ = anonymise_input(deepcopy([*objects, release]), {})
    verdict = ask(objects, "apply", [release]).verdict
    del hidden[-1]["metadata"]["uid"]
    assert ask(hidden[:-1], "apply", hidden[-1:]).verdict == verdict
    return verdict


@pytest.mark.sweep
@pytest.mark.parametrize("label", [GKE_POOL, f"{AKS}agentpool", "eks.amazonaws.com/nodegroup"])
@pytest.mark.parametrize(("kind", "fields"), QUESTIONS)
def test_a_quiet_pool_without_room_fails_on_todays_nodes(label, kind, fields):
    result = ask(a_cluster(label), kind, **fields)
    assert result.verdict == "fails"
    assert result.headline.endswith(" on today's nodes.")
    assert result.summary.endswith(" If pool main autoscales, pass --node-group main:MIN:MAX.")
    assert "enter main:MIN:MAX in" in word_for_page(result).summary


def test_the_pool_is_in_the_first_line_only_if_its_growth_could_change_the_verdict():
    waiting = ask([*a_cluster(), budget("old", maxUnavailable=1)], "drain", nodes=("a", "b"))
    blocked = ask([*a_cluster(), pod("bare", "b", "0")], "drain", nodes=("a", "b"))
    assert ["on today's nodes" in result.headline for result in (waiting, blocked)] == [True, False]
    assert "--node-group" in blocked.summary


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("cluster", "kind", "fields"),
    [
        ({"label": "pool"}, "apply", {"manifest": WEB}),
        ({}, "apply", {"manifest": [deployment("web", 1, "8")]}),
        ({}, "apply", {"manifest": WEB, "no_autoscaler": True}),
        ({}, "apply", {"manifest": WEB, "node_groups": ("main:1:1",)}),
        (spread("old"), "outage", {"each": ZONE}),
        (AUTOPILOT, "apply", {"manifest": WEB, "no_autoscaler": True}),
        (AUTOPILOT, "apply", {"manifest": [workload("DaemonSet", "agent", cpu="2")]}),
        (AUTOPILOT | apart("old", ZONE), "outage", {"each": ZONE}),
    ],
)
def test_a_failure_that_no_new_node_would_cure_is_plain(cluster, kind, fields):
    result = ask(a_cluster(**cluster), kind, **fields)
    assert (result.verdict, "--node-group" in result.summary) == ("fails", False)


@pytest.mark.sweep
@pytest.mark.parametrize("cluster", [AUTOPILOT, {"pool": "nap-e2-1"}])
@pytest.mark.parametrize(("kind", "fields"), QUESTIONS)
def test_it_is_unknown_where_gke_makes_a_node_for_the_pod(cluster, kind, fields):
    assert ask(a_cluster(**cluster), kind, **fields).verdict == "unknown"


def test_autopilot_is_considered_for_any_number_of_workloads(monkeypatch):
    monkeypatch.setattr("scheduler.what_if.verdicts.assessment.MAX_DOUBTED", 0)
    assert ask(a_cluster(**AUTOPILOT), "apply", WEB).verdict == "unknown"


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("spec", "verdict"),
    [
        ({}, "unknown"),
        ({"nodeSelector": {"cloud.google.com/gke-spot": "true"}}, "unknown"),
        ({"nodeSelector": {"team": "a"}, "tolerations": [{"key": "team", "value": "a"}]}, "unknown"),
        ({"nodeSelector": {"team": "a"}}, "fails"),
        (apart("old", ZONE), "fails"),
    ],
)
def test_autopilot_makes_nodes_of_any_size_but_not_with_any_label(spec, verdict):
    assert decide(a_cluster(**AUTOPILOT), deployment("web", 1, "8", **spec)) == verdict


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("others", "spec", "verdict"),
    [
        (a_cluster(), {}, "unknown"),
        (a_cluster(), {"namespace": "kube-system"}, "fails"),
        ([], {"namespace": "kube-system"}, "unknown"),
        ([], {"hostNetwork": True}, "fails"),
        ([], {"nodeSelector": {"team": "a"}}, "fails"),
    ],
)
def test_fargate_may_take_a_pod_of_a_namespace_that_it_serves(others, spec, verdict):
    taints = [{"key": COMPUTE_TYPE, "value": "fargate", "effect": "NoSchedule"}]
    fargate = [node("f", labels={COMPUTE_TYPE: "fargate"}, taints=taints), pod("served", "f")]
    assert decide([*others, *fargate], deployment("web", 1, "3", **spec)) == verdict


@pytest.mark.parametrize(
    ("cluster", "cpu", "codes"),
    [({}, "3", ["pool-may-autoscale"]), ({}, "8", None), (AUTOPILOT, "8", ["provider-node"])],
)
def test_a_diagnosis_says_that_the_provider_may_add_a_node(cluster, cpu, codes):
    state = load([*a_cluster(**cluster), pod("waiting", cpu=cpu)])
    found = Diagnoser(state).diagnose(state.pod("default/waiting"))
    outlook = found.outlook
    assert ("Autopilot may make a node" in found.cause.text) is (cluster is AUTOPILOT)
    assert (outlook and [caveat.code for caveat in outlook.caveats]) == codes


@pytest.mark.parametrize(
    ("label", "stem", "removed"),
    [(GKE_POOL, "gke-main-aaa", 1), (f"{AKS}agentpool", "aks-main-1-vmss00000", 1), (GKE_POOL, "self-run", 0)],
)
def test_local_storage_keeps_no_node_from_a_hosted_autoscaler(label, stem, removed):
    names = [f"{stem}a", f"{stem}b"]
    pods = running(deployment("web", 2, volumes=[{"name": "tmp", "emptyDir": {}}]), *names)
    objects = [*(node(name, labels={label: "main"}) for name in names), *pods]
    for cluster in (objects, anonymise_input(deepcopy(objects), {})[0]):
        sizes = f"{cluster[0]['metadata']['labels'][label]}:1:5"
        assert len(ask(cluster, "scale-down", node_groups=(sizes,)).nodes_removed) == removed


def a_managed_pool(api_version, kind, class_spec, *requirements):
    reference = {"group": api_version.partition("/")[0], "kind": kind, "name": "default"}
    template = {"spec": {"nodeClassRef": reference, "requirements": list(requirements)}}
    return [
        {
            "apiVersion": "karpenter.sh/v1",
            "kind": "NodePool",
            "metadata": {"name": "main"},
            "spec": {"template": template},
        },
        {"apiVersion": api_version, "kind": kind, "metadata": {"name": "default"}, "spec": class_spec},
    ]


def an_azure_cluster(zone="west-1", disk_zone="west-1", **class_spec):
    labels = {
        POOL_LABEL: "main",
        TYPE: "D4",
        DISK_ZONE: disk_zone,
        f"{AKS}cluster": "mc",
        f"{AKS}ebpf-dataplane": "cilium",
    }
    pool = a_managed_pool(
        "karpenter.azure.com/v1beta1", "AKSNodeClass", class_spec, {"key": TYPE, "operator": "In", "values": ["D4"]}
    )
    return [*pool, node("a", zone, labels=labels), pod("busy", "a", "2")]


@pytest.mark.sweep
@pytest.mark.parametrize(("label", "value"), [("cluster", "mc"), ("mode", "user"), ("ebpf-dataplane", "cilium")])
def test_a_daemon_set_that_selects_azures_labels_takes_room_on_new_nodes(label, value):
    agent = workload("DaemonSet", "agent", cpu="1500m", nodeSelector={AKS + label: value})
    assert decide([*an_azure_cluster(), agent], *WEB) == "fails"


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("label", "value", "class_spec", "verdict"),
    [
        ("mode", "user", {}, "ok"),
        ("mode", "system", {}, "ok"),
        ("mode", "other", {}, "fails"),
        ("cluster", "other", {}, "fails"),
        ("scalesetpriority", "regular", {}, "ok"),
        ("os-sku", "AzureLinux", {"imageFamily": "AzureLinux"}, "ok"),
        ("os-sku", "AzureLinux", {}, "fails"),
        ("fips_enabled", "true", {"fipsMode": "FIPS"}, "ok"),
        ("fips_enabled", "true", {}, "fails"),
    ],
)
def test_a_pod_may_select_the_labels_that_azure_sets(label, value, class_spec, verdict):
    assert (
        decide(an_azure_cluster(**class_spec), deployment("web", 1, "3", nodeSelector={AKS + label: value})) == verdict
    )


@pytest.mark.parametrize(("zone", "disk_zone"), [("west-1", "west-1"), ("0", "")])
def test_an_azure_disk_gets_a_node_in_its_zone(zone, disk_zone):
    disk = json.loads(json.dumps(volume_and_claim("data", [disk_zone])).replace(ZONE, DISK_ZONE))
    assert decide([*an_azure_cluster(zone, disk_zone), *disk], deployment("web", 1, "3", **mounting("data"))) == "ok"


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("disk", "needed", "verdict"), [({}, "60Gi", "ok"), ({}, "90Gi", "fails"), ({"size": "160Gi"}, "90Gi", "ok")]
)
def test_an_auto_mode_node_has_the_disk_of_its_node_class(disk, needed, verdict, tmp_path, capsys):
    """The only node is empty and goes, so the search for fixes also has to work without any."""
    labels = {POOL_LABEL: "main", "karpenter.sh/registered": "true", "karpenter.sh/initialized": "true"}
    objects = [
        *a_managed_pool("eks.amazonaws.com/v1", "NodeClass", {"ephemeralStorage": disk}),
        node("a", "a", labels=labels),
    ]
    release = deployment("web", 1)
    release["spec"]["template"]["spec"]["containers"][0]["resources"]["requests"]["ephemeral-storage"] = needed
    arguments = []
    for flag, value in (
        ("-f", objects),
        ("--manifest", release),
        ("--instance-types", {"InstanceTypes": [a_machine()]}),
    ):
        (file := tmp_path / f"{flag.strip('-')}.json").write_text(json.dumps(value))
        arguments += [flag, file]
    assert run(capsys, "what_if", "apply", *arguments, "--seeds", "1").out.startswith(verdict)
