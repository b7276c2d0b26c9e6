"""Fixes for pods that run in an unwanted place, and for nodes that cannot be removed."""

import json

import pytest

from scheduler.engine.objects.patch import merge_patch
from scheduler.engine.simulation.batch import load_simulation
from scheduler.fixes.placement import find_placement_fixes
from scheduler.fixes.risk_levels import list_drawbacks
from scheduler.what_if.analysis import Analysis
from scheduler.what_if.question import Question
from tests.engine.scenario import with_metadata
from tests.engine.storage_builders import zone_term
from tests.fixes.dumps import build_cluster, dump, write_dump
from tests.fixes.fix_cases import HOST, INFRA, PLACED, SELECTS_X, ZONE, node, pod, workload
from tests.scheduler.commands import run, written
from tests.what_if.node_groups import autoscaler

NO_DISRUPTION, NOT_SAFE = {"karpenter.sh/do-not-disrupt": "true"}, "cluster-autoscaler.kubernetes.io/safe-to-evict"


def load(manifests):
    state = build_cluster(manifests)
    return load_simulation(dump(state), None, start_us=state.now_us)


def find_fixes(manifests, kinds=()):
    state = load(manifests)
    return find_placement_fixes(state, next(iter(state.pods.values())), kinds)


@pytest.mark.sweep
@pytest.mark.parametrize("case", PLACED)
def test_the_fixes_that_work_on_a_real_control_plane_move_a_pod(case):
    tried = find_fixes(PLACED[case][0], [PLACED[case][1]])[0]
    assert (tried.fix.kind, bool(tried.commands)) == (PLACED[case][1], True)
    assert "b" in (tried.result.nodes or [tried.result.node])


@pytest.mark.parametrize(
    "manifests",
    [
        [node(), node("b"), workload(replicas=2)],
        [node(), workload(replicas=2), node("b", cpu="500m")],
        [INFRA, workload(), node()],
        [node(), workload(nodeSelector={"pool": "general"}), INFRA],
        [node(), workload("DaemonSet"), INFRA],
    ],
    ids=["spread", "no room", "there already", "has a selector", "daemon"],
)
def test_no_fix_without_its_premise(manifests):
    assert find_fixes(manifests) == []


def test_explain_names_the_release_and_offers_the_selector(capsys, tmp_path):
    released = with_metadata(workload(), annotations={"meta.helm.sh/release-name": "door"})
    arguments = ["explain", "deploy/x", "--fixes", *write_dump(tmp_path, [node(), released, INFRA])]
    out = run(capsys, *arguments).out
    assert "such as for role=infra. Helm release door rendered it" in out
    assert "If it belongs on the nodes with role=infra, add that nodeSelector" in out
    (report,) = json.loads(run(capsys, *arguments, "-o", "json").out)
    assert [fix["kind"] for fix in report["fixes"]] == ["add-selector"]


@pytest.mark.slow
@pytest.mark.parametrize("template", ["deploymentTemplate", "statefulSetTemplate", "cloneSetTemplate"])
def test_a_united_deployment_is_replayed_and_spread_by_subset(capsys, tmp_path, template):
    subsets = [{"name": zone, "nodeSelectorTerm": zone_term(zone, key=ZONE)} for zone in "ab"]
    inner = workload()["spec"]
    del inner["replicas"]
    spec = {"replicas": 4, "selector": inner["selector"], "topology": {"subsets": subsets}}
    spec["template"] = {template: {"metadata": {"labels": {"app": "x"}}, "spec": inner}}
    owner = {"kind": "UnitedDeployment", "metadata": {"name": "x"}, "spec": spec}
    files = write_dump(tmp_path, [node(), node("b"), owner, with_metadata(node("c"), labels={HOST: "c", ZONE: "b"})])
    (report,) = json.loads(run(capsys, "explain", "uniteddeployment/x", "--fixes", "-o", "json", *files).out)
    replays = report["workload"]["placement"]["replays"]
    assert [(replay["group"], replay["reproduced"]) for replay in replays] == [("Subset b", False), ("Subset a", True)]
    # In the other rollouts, old pods that are still stopping can push both new ones to c.
    kinds = ["restart", "spread"] if template == "statefulSetTemplate" else ["spread"]
    assert {fix["kind"]: fix["pods_by_node"] for fix in report["fixes"]} == {kind: {"b": 1, "c": 1} for kind in kinds}
    assert ("A restart alone does as well." in report["fixes"][-1]["risks"]) == ("restart" in kinds)


def test_pods_that_need_no_change_say_so(capsys, tmp_path):
    files = write_dump(tmp_path, [node(), pod("x", nodeName="a")])
    assert "No change to suggest for this workload alone." in run(capsys, "explain", "x", "--fixes", *files).out


def diagnose(capsys, tmp_path, manifests, code):
    files = write_dump(tmp_path, manifests)
    findings = json.loads(run(capsys, "diagnose", "--fixes", "-o", "json", *files).out)["findings"]
    return next(finding for finding in findings if finding["code"] == code)["remedies"]


def test_the_note_about_replicas_on_one_node_gets_a_simulated_fix(capsys, tmp_path):
    (remedy,) = diagnose(capsys, tmp_path, PLACED["replicas on one node"][0], "one-node")
    assert remedy["works"]
    assert remedy["result"].startswith("Pods by node: 1 on a and 1 on b.")


def annotated(annotations, **spec):
    return merge_patch(workload(**spec), {"spec": {"template": {"metadata": {"annotations": annotations}}}})


BUDGET = {
    "kind": "PodDisruptionBudget",
    "metadata": {"name": "keep"},
    "spec": {"maxUnavailable": 0, "selector": SELECTS_X["labelSelector"]},
}
SCRATCH = {"volumes": [{"name": "tmp", "emptyDir": {}}]}


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("kept", "start", "risk"),
    [
        ([with_metadata(node(), annotations=NO_DISRUPTION), workload()], "Remove the annotation karpenter.sh/", "low"),
        (
            [node(), annotated(NO_DISRUPTION)],
            "Remove the annotation karpenter.sh/do-not-disrupt from default/",
            "medium",
        ),
        ([node(), annotated({NOT_SAFE: "false"})], "Annotate default/x-", "medium"),
        ([node(), workload(**SCRATCH), *autoscaler()], "Annotate default/x-", "high"),
        ([node(), pod(), *autoscaler()], "Annotate default/x with", "destructive"),
        ([node(), workload(replicas=2), BUDGET], "Loosen PodDisruptionBudget default/keep", "medium"),
    ],
)
def test_scale_down_says_what_would_let_a_kept_node_go(kept, start, risk):
    result = Analysis(load([*kept, node("b")]), Question("scale-down", nodes=("a",))).answer()
    (fix,) = result.fixes
    assert (fix.title[: len(start)], fix.risk) == (start, risk)
    assert fix.works, fix.result


def test_an_operators_budget_is_left_to_its_operator():
    owner = {"apiVersion": "example.com/v1", "kind": "Database", "name": "db", "uid": "u", "controller": True}
    state = load([node(), workload(), with_metadata(BUDGET, ownerReferences=[owner]), node("b")])
    (fix,) = Analysis(state, Question("scale-down", nodes=("a",))).answer().fixes
    assert (fix.title.startswith("Have the operator of Database db move"), fix.commands, fix.works) == (True, [], None)


def test_no_fix_annotates_a_pod_for_an_autoscaler_that_is_not_there():
    result = Analysis(load([node(), pod(), node("b")]), Question("scale-down", nodes=("a",))).answer()
    assert (result.nodes_removed, result.fixes) == ([], [])


def test_no_fix_is_offered_for_a_node_whose_pods_have_nowhere_to_go():
    assert Analysis(load([node(), annotated(NO_DISRUPTION)]), Question("scale-down")).answer().fixes == []


@pytest.mark.parametrize(
    "disruption",
    [{"consolidationPolicy": "WhenEmpty"}, {"consolidateAfter": "Never"}, {"budgets": [{"nodes": "0"}]}],
    ids=str,
)
def test_the_note_about_a_kept_node_changes_the_field_of_its_pool(capsys, tmp_path, disruption):
    pool = {"apiVersion": "karpenter.sh/v1", "kind": "NodePool", "metadata": {"name": "general"}}
    managed = merge_patch(node(), {"metadata": {"labels": {"karpenter.sh/nodepool": "general"}}})
    manifests = [managed, workload(), node("b"), pool | {"spec": {"disruption": disruption}}]
    (remedy,) = diagnose(capsys, tmp_path, manifests, "kept-node")
    assert next(iter(disruption)) in remedy["commands"][0]
    assert remedy["works"] is not False, remedy
    assert remedy["result"]


def explain_with_profiles(capsys, folder, profiles, manifests):
    config = {"apiVersion": "kubescheduler.config.k8s.io/v1", "kind": "KubeSchedulerConfiguration"}
    (folder / "config.json").write_text(json.dumps(config | {"profiles": profiles}))
    options = ["--fixes", "--config", str(folder / "config.json"), *written(folder, manifests)]
    return run(capsys, "explain", "x", *options).out


def build_profile(name, strategy):
    arguments = {"name": "NodeResourcesFit", "args": {"scoringStrategy": {"type": strategy}}}
    return {"schedulerName": name, "pluginConfig": [arguments]}


def build_pair(own_node, **spec):
    """The node `a` is half full, and `b` is empty."""
    manifests = [node(), node("b"), pod("w", "2", nodeName="a"), pod(cpu="100m", nodeName=own_node, **spec)]
    return [{"apiVersion": "v1"} | manifest for manifest in manifests]


@pytest.mark.parametrize(("strategy", "own_node"), [("MostAllocated", "a"), ("LeastAllocated", "b")])
def test_a_single_pod_that_packing_placed_is_offered_the_opposite(capsys, tmp_path, strategy, own_node):
    text = explain_with_profiles(capsys, tmp_path, [build_profile("default-scheduler", strategy)], build_pair(own_node))
    assert ("use LeastAllocated in the profile default-scheduler" in text) is (strategy == "MostAllocated")


@pytest.mark.parametrize(
    ("strategy", "manifests", "sentence"),
    [
        ("MostAllocated", build_pair("b"), "No pod uses the profile other, which would choose a."),
        ("LeastAllocated", build_pair("b"), "No pod uses the profile other.\n"),
        ("MostAllocated", build_pair("a", schedulerName="other"), ""),
    ],
)
def test_an_unused_profile_is_named_with_its_choice(capsys, tmp_path, strategy, manifests, sentence):
    profiles = [{"schedulerName": "default-scheduler"}, build_profile("other", strategy)]
    text = explain_with_profiles(capsys, tmp_path, profiles, manifests)
    assert sentence in text if sentence else "No pod uses" not in text
    assert ("set schedulerName to that" in text) is ("would choose" in sentence)


@pytest.mark.sweep
@pytest.mark.parametrize("strength", ["required", "preferred"])
@pytest.mark.parametrize("negation", [{"operator": "NotIn", "values": ["x"]}, {"operator": "DoesNotExist"}])
def test_a_negated_affinity_becomes_an_anti_affinity(strength, negation):
    term = {"topologyKey": HOST, "labelSelector": {"matchExpressions": [{"key": "app", **negation}]}}
    item = term if strength == "required" else {"weight": 100, "podAffinityTerm": term}
    affinity = {"podAffinity": {f"{strength}DuringSchedulingIgnoredDuringExecution": [item]}}
    other = with_metadata(pod("other", "10m", nodeName="a"), labels={})
    state = load([node(), node("b"), node("c"), other, workload(cpu="10m", replicas=2, affinity=affinity)])
    replica = next(pod for pod in state.pods.values() if pod.name != "other")
    (tried,) = find_placement_fixes(state, replica, ["invert-affinity"])
    assert tried.fix.title.endswith(f"with a {strength} anti-affinity")
    assert len(set(tried.result.nodes)) == 2
    assert not list_drawbacks(tried.risks)
