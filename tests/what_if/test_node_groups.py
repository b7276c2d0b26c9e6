"""What-if with cluster-autoscaler: its recordings, and the rules behind them."""

import gzip
import json
from collections import Counter
from pathlib import Path

import pytest

from scheduler.engine.errors import Invalid
from scheduler.engine.objects import merge_patch
from scheduler.manifests.importing.expander_priorities import read_priorities
from scheduler.manifests.instance_types.catalog import build_catalog
from tests.autoscaler_inputs import read_type_input
from tests.engine.autoscalers.node_group_world import EKS, GKE, IMAGE, an_event
from tests.what_if.asking import ask, ask_command, format_table
from tests.what_if.manifests import ZONE, budget, deployment, mounting, node, pod, running, volume_and_claim
from tests.what_if.node_groups import autoscaler, group

RECORDINGS = Path(__file__).parents[1] / "vectors" / "cluster-autoscaler"
CASES = {path.name.partition(".")[0]: path for path in sorted(RECORDINGS.glob("*.json.gz"))}
QUESTIONS = [name for name in CASES if not name.startswith(("diagnose", "scale-down-old"))]
SAYS = {
    "apply-from-zero-selected": "A Node manifest in --instance-types describes an empty group",
    "apply-from-zero-wastes-less": "may prefer an empty group (small)",
    "apply-mixed-sizes": "cluster-autoscaler adds about",
    "drain-at-maximum-node-goes": "adds 1 node, after about 10m of waiting",
    "drain-zonal-volume-one-group": "no healthy node in",
    "drain-zonal-volume-one-group-two-per-zone": "happens to be its template",
    "scale-down-seed-2": "The number is an estimate",
    "scale-down-safe-to-evict": "may cordon it again and again",
}


def write_case(name, folder):
    case = json.loads(gzip.decompress(CASES[name].read_bytes()))
    for key in case.keys() & {"cluster", "manifest", "status"}:
        (folder / f"{key}.json").write_text(json.dumps(case[key]))
    return case


@pytest.mark.sweep
@pytest.mark.parametrize("name", QUESTIONS)
def test_the_verdict_and_the_nodes_are_those_of_the_real_autoscaler(name, tmp_path):
    case = write_case(name, tmp_path)
    manifest = ["--manifest", tmp_path / "manifest.json"] if case.get("manifest") else []
    options = ["-f", tmp_path / "cluster.json", *manifest, "--no-fixes", "--seeds=1", "-o", "json"]
    answer = json.loads(text := ask_command("what_if", *case["args"], *options))
    added, removed = Counter(launch["pool"].split("/")[0] for launch in answer["launches"]), answer["nodes_removed"]
    found = {"verdict": answer["verdict"], "nodes_removed": sorted(removed), "nodesRemovedCount": len(removed)}
    found |= {"nodesAddedCount": added.total(), "nodesAddedByGroup": added}
    expected = {"verdict": "unknown"} if "acceptable" in case else case["expected"] | case["observed"]
    assert found == {key: expected.get(key, value) for key, value in found.items()}
    assert SAYS.get(name, "") in text


@pytest.mark.parametrize(("grace_seconds", "added"), [(0, 1), (30, 2)])
def test_a_terminating_pod_keeps_its_room_when_the_autoscaler_plans(grace_seconds, added):
    """cluster-autoscaler 1.34.0 counts every bound pod. It added one node where a fake kubelet stopped pods at once."""
    case = json.loads(gzip.decompress(CASES["apply-rollout-at-maximum"].read_bytes()))
    for manifest in case["cluster"]["items"]:
        if manifest["kind"] == "Pod":
            manifest["spec"]["terminationGracePeriodSeconds"] = grace_seconds
    question = {"node_groups": ("main:1:10",), "complete": True}
    result = ask(case["cluster"]["items"], "apply", case["manifest"]["items"], **question)
    assert (result.verdict, result.nodes_added) == ("ok", added)


@pytest.mark.sweep
@pytest.mark.parametrize("files", [["cluster"], ["cluster", "status"]], ids=["events", "status"])
@pytest.mark.parametrize(
    ("name", "cause"),
    [
        ("at-maximum", "Node group main is at its maximum size"),
        ("halted", "cluster-autoscaler has halted"),
        ("no-group-matches", "No node group suits the pod: node(s) had untolerated taint"),
        ("quota", "QUOTA_EXCEEDED"),
    ],
)
def test_a_recorded_dump_gets_its_cause(name, cause, files, tmp_path):
    write_case(f"diagnose-{name}", tmp_path)
    text = ask_command("diagnose", "-f", *(tmp_path / f"{key}.json" for key in files))
    assert cause in text
    assert ("maximum" in text) == (name == "at-maximum")


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("reason", "title"),
    [
        ("max cluster cpu, memory limit reached", "is at the cluster's cpu and memory limit"),
        ('exceeded quota: \\"cluster-wide\\", resources: cpu', "is at the cluster's cpu limit"),
        ('exceeded quota: \\"CapacityQuota/team\\", resources: nodes', "is at the quota CapacityQuota/team"),
        ("max total nodes in cluster reached", "is at the cluster's node limit"),
    ],
)
def test_a_limit_of_the_cluster_is_not_blamed_on_a_group(reason, title, tmp_path):
    write_case("diagnose-at-maximum", tmp_path)
    path = tmp_path / "cluster.json"
    path.write_text(path.read_text().replace("max node group size reached", reason))
    text = ask_command("diagnose", "-f", path, "--fixes")
    assert title in text
    assert "maximum size" not in text


def test_a_reported_halt_counts_even_if_the_default_flags_would_not_halt(tmp_path):
    items = write_case("diagnose-halted", tmp_path)["cluster"]["items"]
    items = [item for item in items if "za-a4" not in (item["metadata"]["name"], item.get("spec", {}).get("nodeName"))]
    (tmp_path / "cluster.json").write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": items}))
    assert "It reported ClusterUnhealthy" in ask_command("diagnose", "-f", tmp_path / "cluster.json")


def count_added(result):
    return Counter(launch.pool for launch in result.launches)


def list_codes(result):
    return [caveat.code for caveat in result.caveats]


WEB, BOTH = [deployment("web", 2, "3")], ("big:1:5", "small:1:5")


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("args", "added", "is_estimate"),
    [
        (["--v=4"], {"small": 2}, False),
        (["--expander", "least-nodes,least-waste"], {"big": 1}, False),
        (["--expander=priority"], {"small": 2}, True),
        (["--expander=random"], {"small": 2}, True),
    ],
)
def test_the_expander_chooses_the_group_or_makes_the_count_an_estimate(args, added, is_estimate):
    result = ask([*group("big", cpu=16), *group("small"), *autoscaler(*args)], "apply", WEB, node_groups=BOTH)
    assert (result.verdict, count_added(result), "about" in result.condition) == ("ok", added, is_estimate)


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("args", "version", "most", "verdict"),
    [
        (["--expander=priority"], 34, 2, "unknown"),
        (["--expander=priority"], 34, 4, "ok"),
        (["--v=4"], 32, 2, "unknown"),
        (["--v=4"], 33, 2, "ok"),
        (["--expander=grpc", "--cores-total=0:45"], 34, 4, "unknown"),
        (["--expander=grpc", "--cores-total=0:450"], 34, 4, "ok"),
    ],
)
def test_an_open_choice_is_unknown_only_if_it_might_use_up_a_limit(args, version, most, verdict):
    own = autoscaler(*args, image=IMAGE.replace("34", str(version)))
    objects, sizes = [*group("big", cpu=16), *group("small"), *own], (f"big:1:{most}", "small:1:5")
    assert (
        ask(objects, "apply", [deployment("web", 2, "4"), deployment("db", 1, "14")], node_groups=sizes).verdict
        == verdict
    )


@pytest.mark.parametrize(("expander", "verdict"), [("least-waste", "fails"), ("price", "unknown")])
def test_a_failure_is_unknown_if_another_group_might_have_taken_the_rival(expander, verdict):
    objects = [*group("big", cpu=16), *group("small"), *autoscaler(f"--expander={expander}")]
    release = [deployment("a-web", 1, "4"), deployment("db", 1, "2", nodeSelector={EKS: "small"})]
    assert ask(objects, "apply", release, node_groups=("big:1:5", "small:1:2")).verdict == verdict


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("flag", "cpu", "verdict"),
    [
        ("--gpu-total=a100:0:1", 3, "ok"),
        ("--capacity-quotas-enabled", 3, "unknown"),
        ("--capacity-quotas-enabled=false", 3, "ok"),
        ("--allowed-scheduler-names=other", 3, "unknown"),
        ("--max-nodes-total=$(MOST)", 3, "unknown"),
        ("--max-nodes-total=$(MOST)", 0, "ok"),
        ("--node-autoprovisioning-enabled", 9, "unknown"),
        ("--expendable-pods-priority-cutoff 1", 3, "fails"),
    ],
)
def test_a_flag_that_is_not_simulated_matters_only_where_it_applies(flag, cpu, verdict):
    result = ask([*group("main"), *autoscaler(flag)], "apply", [deployment("web", 1, cpu)], node_groups=("main:1:5",))
    assert result.verdict == verdict


def test_a_reported_total_limit_rules_out_ok():
    event = an_event("NotTriggerScaleUp", "pod didn't trigger scale-up: 1 max cluster cpu limit reached")
    result = ask([*group("main"), {"apiVersion": "v1", **event}], "apply", WEB, node_groups=("main:1:5",))
    assert (result.verdict, "total-limit" in list_codes(result)) == ("unknown", True)


@pytest.mark.parametrize(
    ("args", "added"), [([], {"one": 2}), (["--balancing-ignore-label=team"], {"one": 1, "two": 1})]
)
def test_only_similar_groups_are_balanced(args, added):
    objects = [
        *group("one"),
        *group("two", "b", labels={"team": "x"}),
        *autoscaler("--balance-similar-node-groups", *args),
    ]
    assert count_added(ask(objects, "apply", WEB, node_groups=("one:1:5", "two:1:5"))) == added


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("args", "sizes", "extra", "wait"),
    [
        ([], "main:0:2", [], "20m"),
        ([], "main:0:2", [budget("main", maxUnavailable=1)], "22m"),
        (["--scale-down-unneeded-time=45m"], "main:0:2", [], "55m"),
        (["--max-nodes-total=3"], "main:0:9", [], "20m"),
        (["--scale-down-enabled=false"], "main:0:2", [], ""),
        (["--cores-total=8:99"], "main:0:2", [], ""),
    ],
)
def test_drained_nodes_make_room_after_a_wait(args, sizes, extra, wait):
    """The second removal comes ten minutes after the first scale-up."""
    objects = [*group("main", "aa"), *autoscaler(*args), *extra]
    result = ask(objects, "drain", nodes=("main-0", "main-1"), node_groups=(sizes,))
    condition = f"cluster-autoscaler adds 2 nodes, after about {wait} of waiting for a node's removal"
    assert result.headline.startswith(f"ok if {condition}" if wait else "fails")
    assert ("leaves default/main without a ready pod" in result.headline) == bool(wait and not extra)


def test_a_lost_node_makes_room_twenty_minutes_after_its_pods_are_evicted():
    result = ask(group("main", "abc"), "outage", each=ZONE, node_groups=("main:2:3",))
    assert "after about 25m of waiting" in result.condition


def test_a_zonal_pod_is_unknown_if_no_healthy_node_is_left_as_the_template():
    nodes = [node(zone, zone, labels={EKS: "main"}) for zone in "ab"]
    objects = [*nodes, *volume_and_claim("data", "a"), *running(deployment("db", 1, **mounting("data")), "a")]
    result = ask(objects, "drain", nodes=("a", "b"), node_groups=("main:2:6",))
    assert (result.verdict, "group-template" in list_codes(result)) == ("unknown", True)


def describe(*nodes):
    return build_catalog(read_type_input(json.dumps(nodes)), lambda kind: [])


@pytest.mark.parametrize(
    ("described", "verdict"),
    [
        (node("spare", "a"), "ok"),
        (node("any", "a", labels={EKS: "spare"}, unschedulable=True), "ok"),
        (node("spare", "a", cpu=2), "fails"),
        (node("spare", "a", taints=[{"key": "gpu", "effect": "NoSchedule"}]), "fails"),
        (node("misspelt", "a"), "unknown"),
    ],
)
def test_an_empty_group_grows_from_its_described_node(described, verdict):
    result = ask(group("main"), "apply", WEB, node_groups=("main:1:1", "spare:0:2"), instance_types=describe(described))
    assert (result.verdict, count_added(result)["spare"]) == (verdict, 2 * (verdict == "ok"))


@pytest.mark.parametrize(
    ("patch", "error"),
    [
        ({"status": {"allocatable": {"pods": None}}}, "status.allocatable.pods"),
        ({"status": {"allocatable": {"cpu": "four"}}}, "cpu"),
        ({"metadata": {"name": None}}, "metadata.name"),
        ({"spec": {"taints": 3}}, "taints"),
    ],
)
def test_a_wrong_description_is_refused(patch, error):
    with pytest.raises(Invalid, match=error):
        describe(merge_patch(node("spare"), patch))


@pytest.mark.parametrize("text", ["", "- a", "high: [a]", "1: ['(']", "1: ['(?=a)']", "1: a", "{"])
def test_wrong_priorities_are_refused(text):
    with pytest.raises(Invalid):
        read_priorities({"data": {"priorities": text}})


def quiet_pair(label=EKS, **spec):
    names = "gke-main-aaaa", "gke-main-bbbb"
    return [*(node(name, labels={label: "main"}) for name in names), *running(deployment("web", 2, **spec), *names)]


@pytest.mark.parametrize(("label", "own", "removed"), [(GKE, [], 1), (GKE, autoscaler("--v=4"), 0), (EKS, [], 0)])
def test_local_storage_keeps_no_node_of_a_hosted_autoscaler(label, own, removed):
    objects = [*quiet_pair(label, volumes=[{"name": "tmp", "emptyDir": {}}]), *own]
    assert len(ask(objects, "scale-down", node_groups=("main:1:5",)).nodes_removed) == removed


def test_a_scale_down_follows_the_cutoff_and_doubts_a_flag_that_it_leaves_out():
    objects = [*quiet_pair(cpu=3), *autoscaler("--expendable-pods-priority-cutoff=1", "--min-replica-count=3")]
    result = ask(objects, "scale-down", node_groups=("main:1:5",))
    assert (result.verdict, len(result.nodes_removed)) == ("unknown", 1)
    assert "--min-replica-count" in format_table(result)


@pytest.mark.parametrize(
    ("version", "claimed", "cause"), [(34, 0, "75% of its cpu"), (35, 0, ""), (35, 2, "100% of its device pool")]
)
def test_a_node_with_resource_slices_is_measured_by_its_devices(version, claimed, cause):
    api, pool = {"apiVersion": "resource.k8s.io/v1"}, {"name": "a", "generation": 1, "resourceSliceCount": 1}
    devices = {"driver": "gpu.test", "nodeName": "a", "pool": pool, "devices": [{"name": "d0"}, {"name": "d1"}]}
    results = [{"request": "gpu", "driver": "gpu.test", "pool": "a", "device": f"d{n}"} for n in range(claimed)]
    claim = {
        "metadata": {"name": "gpus", "namespace": "default"},
        "status": {"allocation": {"devices": {"results": results}}},
    }
    user = pod("user", "a", "0", resourceClaims=[{"name": "gpu", "resourceClaimName": "gpus"}])
    objects = [
        *(node(name, labels={EKS: "main"}) for name in "ab"),
        *running(deployment("web", 1, 3), "a"),
        api | {"kind": "ResourceSlice", "metadata": {"name": "a"}, "spec": devices},
        *([api | {"kind": "ResourceClaim", "spec": {}} | claim, user] if claimed else []),
        *autoscaler("--v=4", image=IMAGE.replace("34", str(version))),
    ]
    result = ask(objects, "scale-down", nodes=("a",), node_groups=("main:1:5",))
    assert cause in result.nodes_kept[0].cause if cause else result.nodes_removed == ["a"]


@pytest.mark.parametrize(("flag", "launches"), [("--max-nodes-total=1", 0), ("--scale-down-enabled=$(ON)", 1)])
def test_a_drained_node_is_replaced_only_if_the_flags_allow_it(flag, launches):
    result = ask([*group("main"), *autoscaler(flag)], "drain", nodes=("main-0",), node_groups=("main:0:1",))
    assert (result.verdict, len(result.launches)) == ("unknown", launches)


def test_a_maximum_is_not_blamed_where_the_group_would_not_grow_anyway():
    nodes = [node(zone, zone, labels={EKS: "main"}) for zone in "ab"]
    objects = [*nodes, *volume_and_claim("data", "a"), *running(deployment("db", 1, **mounting("data")), "a")]
    assert "no healthy node in a" in format_table(ask(objects, "drain", nodes=("a",), node_groups=("main:1:2",)))


@pytest.mark.parametrize(
    ("pattern", "is_released", "lead"),
    [("small", False, "adds 2 nodes"), ("eks-small-.*", False, "adds about"), ("small", True, "unknown:")],
)
def test_priorities_decide_only_if_they_are_known_to_apply(pattern, is_released, lead, tmp_path):
    metadata = {"name": "cluster-autoscaler-priority-expander", "namespace": "default"}
    data = {"priorities": f"50: [{pattern}]\n10: [big]"}
    config = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": data}
    cluster = [*group("big", cpu=16), *group("small"), *autoscaler("--expander=priority"), config]
    for name, items in (("cluster.json", cluster), ("release.json", WEB + [config] * is_released)):
        (tmp_path / name).write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": items}))
    files = ["-f", tmp_path / "cluster.json", "--manifest", tmp_path / "release.json"]
    assert lead in ask_command("what_if", "apply", *files, "--seeds=1", *(f"--node-group={sizes}" for sizes in BOTH))
