"""What-if questions about clusters with a node autoscaler."""

import gzip
import json
from pathlib import Path

import msgspec
import pytest

from scheduler.engine.objects import merge_patch
from scheduler.engine.objects.karpenter import POOL_LABEL, CatalogSpec
from scheduler.reports.what_if import build_tables
from scheduler.what_if.question import Question
from tests.autoscaler_inputs import TYPE, a_node_class, a_pool, require
from tests.engine.autoscalers.karpenter.manifests import CAPACITY_TYPE
from tests.engine.autoscalers.node_group_world import EKS, an_event
from tests.what_if.asking import ask, find, format_table, load, read, try_case
from tests.what_if.manifests import ZONE, apart, deployment, mounting, pod, running, volume_and_claim
from tests.what_if.node_pools import TYPES, WEB, a_cluster, limited

RECORDINGS = Path(__file__).parents[1] / "vectors" / "karpenter-loops"
QUESTIONS = [path for kind in ("apply", "drain", "outage") for path in sorted(RECORDINGS.glob(f"{kind}-*.json.gz"))]


def ask_recording(path, *, with_types):
    case = json.loads(gzip.decompress(path.read_bytes()))
    kind, *flags = case["args"]
    fields = {"nodes": (flags[1],)} if "--node" in flags else {"selector": flags[1]} if flags else {}
    if with_types:
        fields["instance_types"] = msgspec.convert({"instanceTypes": case["instanceTypes"]}, CatalogSpec)
    manifest = case.get("manifest")
    return case, ask(case["cluster"]["items"], kind, manifest and manifest.get("items", [manifest]), **fields)


@pytest.mark.sweep
@pytest.mark.parametrize("path", QUESTIONS, ids=lambda path: path.name.partition(".")[0])
def test_the_verdict_and_the_number_of_new_nodes_are_those_of_the_real_karpenter(path):
    case, result = ask_recording(path, with_types=True)
    assert (result.verdict, result.nodes_added) == (case["expected"]["verdict"], len(case["observed"]["nodesAdded"]))


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("name", "verdict"),
    [
        ("apply-rounds-limit", "unknown"),
        ("apply-pod-too-large", "unknown"),
        ("apply-limit-blocks", "fails"),
        ("apply-requirement-conflict", "fails"),
        ("outage-hard-spread-honor-needs-node", "fails"),
        ("drain-at-limit-node-goes", "ok"),
    ],
)
def test_without_instance_types_the_verdict_is_unknown_only_if_another_type_might_help(name, verdict):
    assert ask_recording(RECORDINGS / f"{name}.json.gz", with_types=False)[1].verdict == verdict


def test_the_verdict_names_the_nodes_and_costs_come_only_from_supplied_prices():
    priced, unpriced = (ask(a_cluster(a_pool()), "apply", WEB, instance_types=types) for types in (TYPES, None))
    assert format_table(priced).startswith("ok if Karpenter adds 1 node: The release fits")
    assert [(launch.instance_type, launch.pods, launch.price) for launch in priced.launches] == [("m.large", 2, 0.4)]
    assert [(launch.instance_type, launch.price) for launch in unpriced.launches] == [("m.medium", None)]
    assert ("COST" in format_table(priced, verbose=True), "COST" in format_table(unpriced, verbose=True)) == (
        True,
        False,
    )
    assert "whether the cloud supplies the new nodes" in unpriced.not_checked
    assert "no pods of Karpenter, which is assumed to run" in " ".join(unpriced.assumptions)


@pytest.mark.parametrize("where", ["cluster", "release"])
def test_no_autoscaler_asks_about_todays_nodes(where):
    objects = a_cluster(a_pool()) if where == "cluster" else a_cluster(labels={TYPE: "m.medium"})
    release = WEB if where == "cluster" else [*WEB, a_pool()]
    assert ask(objects, "apply", release).verdict == "ok"
    result = ask(objects, "apply", release, no_autoscaler=True)
    assert (result.verdict, result.launches) == ("fails", [])


def test_the_other_questions_add_no_nodes_by_themselves():
    result = ask(a_cluster(a_pool()), "scale-up", WEB, like=("a",))
    assert (result.verdict, result.nodes_added, result.launches) == ("ok", 1, [])


def _condition(name, status):
    return {"conditions": [{"type": name, "status": status}]}


STUCK_CLAIM = {
    "apiVersion": "karpenter.sh/v1",
    "kind": "NodeClaim",
    "metadata": {"name": "general-x", "labels": {POOL_LABEL: "general"}},
    "spec": {"requirements": []},
    "status": {"conditions": [{"type": "Launched", "status": "Unknown", "reason": "LaunchFailed", "message": "no"}]},
}


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("objects", "doubt"),
    [
        ([], "NodePool general is not in the input"),
        ([limited(100, status={"resources": {"cpu": "100"}})], "reports 100 cpu in use"),
        ([a_pool(status=_condition("NodeRegistrationHealthy", "False"))], "did not join"),
        ([a_pool(), STUCK_CLAIM], "NodeClaim general-x has not become a usable node"),
    ],
)
def test_new_nodes_give_unknown_if_the_input_does_not_vouch_for_them(objects, doubt):
    result = ask(a_cluster(*objects), "apply", WEB)
    assert (result.verdict, result.condition) == ("unknown", "")
    assert doubt in result.unknowns[0]
    assert ask(a_cluster(*objects), "apply", [deployment("tiny", 1, "10m")]).verdict == "ok"


def test_a_pod_that_has_long_waited_for_its_node_casts_doubt_on_new_nodes():
    status = {"phase": "Pending", "conditions": [{"type": "PodScheduled", "status": "False"}]}
    waiting = merge_patch(pod("late", cpu="3"), {"metadata": {"creationTimestamp": "2020-01-01T00:00:00Z"}})
    result = ask([*a_cluster(a_pool()), waiting | {"status": status}], "apply", WEB)
    assert (result.verdict, "default/late has been Pending" in result.unknowns[0]) == ("unknown", True)


@pytest.mark.parametrize(
    ("pool", "cause"),
    [
        (limited(12), "12 of its cpu limit of 12 is in use"),
        (a_pool(status=_condition("Ready", "False")), "NodePool general is not ready"),
        (a_pool(template={"taints": [{"key": "gpu", "effect": "NoSchedule"}]}), "does not tolerate"),
        (a_pool(spec={"replicas": 3}), "has a fixed number of nodes"),
    ],
)
def test_a_pool_that_adds_no_node_says_why(pool, cause):
    result = ask(a_cluster(pool), "apply", WEB)
    assert (result.verdict, cause in find(result, "web").cause) == ("fails", True)


def test_an_observed_type_does_not_have_a_label_that_its_nodes_lack():
    selector = {"karpenter.k8s.aws/instance-gpu-name": "a10g"}
    result = ask(a_cluster(a_pool()), "apply", [deployment("web", 1, nodeSelector=selector)])
    assert (result.verdict, result.launches) == ("unknown", [])


def test_a_pool_that_allows_only_known_types_fails_for_a_larger_pod():
    pool = a_pool(requirements=[require(TYPE, "In", "m.medium")])
    assert ask(a_cluster(pool), "apply", [deployment("web", 1, "6")]).verdict == "fails"


def test_no_node_is_launched_in_a_zone_without_a_subnet():
    objects = a_cluster(a_pool(), a_node_class(status={"subnets": [{"zone": "a"}]}))
    verdicts = [
        ask(objects, "apply", [deployment("web", 1, "3", nodeSelector={ZONE: zone})], instance_types=TYPES).verdict
        for zone in "ab"
    ]
    assert verdicts == ["ok", "fails"]


def test_a_release_that_adds_the_missing_node_class_makes_its_pool_ready():
    reported = [
        {"type": name, "status": "False", "reason": "NodeClassNotFound"} for name in ("NodeClassReady", "Ready")
    ]
    objects = a_cluster(a_pool(status={"conditions": reported}))
    assert [ask(objects, "apply", [*WEB, *more]).verdict for more in ([], [a_node_class()])] == ["fails", "ok"]


def test_the_nodes_that_drift_are_named():
    result = ask(a_cluster(a_pool()), "apply", [a_pool(requirements=[require(ZONE, "In", "a")])])
    assert result.verdict == "unknown"
    assert "Karpenter may replace b and c of NodePool general as drifted" in result.unknowns[0]


def test_a_new_node_has_the_zone_labels_that_volumes_select():
    key, (volume, claim) = "topology.ebs.csi.aws.com/zone", volume_and_claim("data", "b")
    volume["spec"]["nodeAffinity"]["required"]["nodeSelectorTerms"][0]["matchExpressions"][0]["key"] = key
    objects = a_cluster(a_pool())
    for manifest in objects[1:4]:
        manifest["metadata"]["labels"][key] = manifest["metadata"]["name"]
    result = ask([*objects, volume, claim], "apply", [deployment("web", 1, "3", **mounting("data"))])
    assert (result.verdict, [launch.zone for launch in result.launches]) == ("ok", ["b"])


@pytest.mark.parametrize(("fields", "verdict"), [({"selector": f"{ZONE}=a"}, "fails"), ({"nodes": ("a",)}, "ok")])
def test_a_lost_zone_has_no_capacity_but_the_zone_of_one_lost_node_has(fields, verdict):
    pool = a_pool(requirements=[require(ZONE, "In", "a")])
    assert ask(a_cluster(pool), "outage", **fields).verdict == verdict


def test_lost_spot_capacity_is_replaced_on_demand():
    objects = a_cluster(a_pool())
    objects[1]["metadata"]["labels"][CAPACITY_TYPE] = "spot"
    result = ask(objects, "outage", selector=f"{CAPACITY_TYPE}=spot")
    assert (result.verdict, [launch.capacity_type for launch in result.launches]) == ("ok", ["on-demand"])


@pytest.mark.parametrize(("spec", "verdict"), [({}, "ok"), ({"nodeSelector": {ZONE: "a"}}, "fails")])
def test_an_autoscaler_that_is_lost_adds_nothing_until_it_runs_again(spec, verdict):
    karpenter = running(deployment("karpenter", 1, "100m", image="example.com/karpenter/controller:1", **spec), "a")
    result = ask([*a_cluster(a_pool()), *karpenter], "outage", selector=f"{ZONE}=a")
    assert (result.verdict, len(result.launches)) == (verdict, verdict == "ok")
    assert ("No pod of Karpenter is ready" in find(result, "old").cause) == (verdict == "fails")


def test_each_outage_reports_its_own_nodes():
    result = ask(a_cluster(a_pool()), "outage", each=ZONE)
    assert result.condition == "Karpenter adds up to 1 node"
    assert all([launch.zone != domain.name for launch in domain.launches] == [True] for domain in result.domains)


@pytest.mark.parametrize(("after", "verdict"), [("5m", "ok"), ("2h", "ok"), ("9000h", "unknown"), ("Never", "fails")])
def test_pods_wait_for_an_empty_node_to_free_the_limit(after, verdict):
    pool = merge_patch(limited(12), {"spec": {"disruption": {"consolidateAfter": after}}})
    result = ask(a_cluster(pool), "drain", nodes=("a",))
    assert (result.verdict, result.nodes_removed) == (verdict, ["a"] * (verdict == "ok"))


@pytest.mark.parametrize(("limit", "verdict"), [(16, "ok"), (15, "fails")])
def test_a_surge_needs_room_within_the_limit(limit, verdict):
    result = ask(a_cluster(limited(limit)), "drain", selector=f"{POOL_LABEL}=general", surge=1)
    assert (result.verdict, [blocker.title for blocker in result.blockers]) == (
        verdict,
        ["NodePool general"] * (limit < 16),
    )


@pytest.mark.parametrize(
    ("groups", "evidence", "verdict"),
    [((), False, "fails"), ((), True, "unknown"), (("web:1:4",), False, "ok"), (("web:1:3",), True, "fails")],
)
def test_a_node_group_supports_ok_only_within_a_known_maximum(groups, evidence, verdict):
    events = [{"apiVersion": "v1", **an_event("NotTriggerScaleUp", "")}] * evidence
    result = ask([*a_cluster(labels={EKS: "web"}), *events], "apply", WEB, node_groups=groups)
    assert (result.verdict, result.condition) == (verdict, "cluster-autoscaler adds 1 node" * (verdict == "ok"))


def test_try_plays_the_scale_up_with_the_questions_instance_types():
    simulation = load(a_cluster(a_pool()))
    question = Question("apply", read([deployment("web", 2, "1500m", **apart("web"))]), instance_types=TYPES)
    simulation = try_case(simulation, question)
    assert all(found.node_name for found in simulation.pods.values())
    assert [found.labels[TYPE] for found in simulation.objects("Node")][3:] == ["m.small"] * 2


def test_the_table_of_new_nodes_counts_nodes_and_not_its_rows():
    result = ask(a_cluster(a_pool()), "apply", [deployment("web", 3, "3", nodeSelector={ZONE: "a"})])
    [table] = [table for table in build_tables(result, 10) if table.title == "Nodes that the autoscaler adds"]
    assert (len(table.rows), table.size) == (1, 3)
