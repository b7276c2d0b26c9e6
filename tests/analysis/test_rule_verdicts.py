"""What is said of each rule of running replicas, and the fixes that follow from it."""

import pytest

from scheduler.analysis.placement.rule_groups import count_uneven_workloads
from scheduler.analysis.placement.rule_texts import judge_rule
from scheduler.engine.objects.patch import merge_patch
from scheduler.engine.simulation.batch import load_simulation
from scheduler.fixes.placement import find_pattern_fixes
from tests.analysis.placements import TWO, deploy, start_bare, start_pod, summarize
from tests.engine.scenario import with_metadata
from tests.fixes.fix_cases import APART, HOST, PREFERRED, REQUIRED, SOFT, TAINT, ZONE, node, pod, spread, workload
from tests.scheduler.commands import run, written


def label(manifest, **labels):
    return merge_patch(
        manifest, {"metadata": {"labels": {ZONE if key == "zone" else key: labels[key] for key in labels}}}
    )


def avoid(app="x", key=HOST, strength=PREFERRED):
    term = {"topologyKey": key, "labelSelector": {"matchLabels": {"app": app}}}
    item = {"weight": 100, "podAffinityTerm": term} if strength == PREFERRED else term
    return {"podAntiAffinity": {strength: [item]}}


def prefer_pool(name):
    wanted = {"matchExpressions": [{"key": "pool", "operator": "In", "values": [name]}]}
    return {"nodeAffinity": {PREFERRED: [{"weight": 1, "preference": wanted}]}}


DB = with_metadata(start_pod("db", "b", "3800m", 1), labels={"app": "db"})
ONE_ZONE = [label(node(), zone="z"), label(node("b"), zone="z")]
FAST = label(node("b"), pool="fast")
THIRD = merge_patch(deploy("aba", affinity=APART)[-1], {"spec": {"nodeName": None}, "status": None})
VERDICTS = {
    "no effect: there is one zone": [*ONE_ZONE, *deploy("ab", affinity=avoid(key=ZONE))],
    "no effect: its nodeSelector allows one zone": [*TWO, *deploy("aa", nodeSelector={ZONE: "a"}, **spread())],
    "no effect: taints or cordons leave one node": [node(), node("b", taints=TAINT), *deploy("aa", affinity=avoid())],
    "no effect: no node matches": [*TWO, *deploy("ab", affinity=prefer_pool("fast"))],
    "no effect: the nodes that match are tainted or cordoned": [
        node(),
        merge_patch(FAST, {"spec": {"taints": TAINT}}),
        *deploy("aa", affinity=prefer_pool("fast")),
    ],
    "does not spread its pods: there is one zone": [
        label(node(cpu="64"), zone="z"),
        ONE_ZONE[1],
        *deploy("aa", **spread()),
    ],
    "canceled by node affinity in 1 of 2 cycles": [
        node(),
        label(node("b", "64"), pool="fast"),
        *start_bare("bb", affinity=avoid() | prefer_pool("fast")),
    ],
    "met, and changed the choice in 2 of 2 cycles": [node(), FAST, *deploy("bb", affinity=prefer_pool("fast"))],
    "met as far as it can be: there are 2 nodes": [*TWO, *deploy("abab", affinity=avoid())],
    "exceeded, with a skew of 2": [*TWO, *deploy("aa", **spread())],
    "keeps `x-2` Pending": [*TWO, *deploy("ab", affinity=APART), THIRD],
}


def list_fixes(manifests):
    return {tried.fix.kind: tried for tried in find_pattern_fixes([summarize(manifests).pattern])}


@pytest.mark.sweep
@pytest.mark.parametrize("text", VERDICTS)
def test_a_rule_gets_its_verdict(text):
    assert judge_rule(summarize(VERDICTS[text]).pattern.records[0]).text == text


def test_a_spread_without_domains_says_that_it_turns_off_the_defaults():
    details = summarize(VERDICTS["does not spread its pods: there is one zone"]).details
    assert any("DoNotSchedule) turns off the default spreading" in text for text in details)


def test_an_anti_affinity_to_other_pods_asks_for_no_spread():
    manifests = [*TWO, DB, *deploy("aaa", affinity=avoid("db", strength=REQUIRED))]
    assert count_uneven_workloads(load_simulation(manifests, None)) == 0
    assert count_uneven_workloads(load_simulation([*TWO, *deploy("aaa", **spread(**SOFT))], None)) == 1
    assert any("selects only Pod `default/db`, so it does not keep" in text for text in summarize(manifests).details)


def test_a_spread_over_a_label_that_the_pod_selects_gets_no_min_domains():
    fixes = list_fixes(VERDICTS["no effect: its nodeSelector allows one zone"])
    assert fixes["widen-selection"].result.nodes == ("a", "b")
    assert not any("minDomains" in tried.fix.title for tried in fixes.values())


def test_a_rule_with_one_zone_is_tried_over_nodes():
    nodes = [label(node(cpu="64"), zone="z"), label(node("b"), zone="z")]
    fix = list_fixes([*nodes, *deploy("aa", affinity=avoid(key=ZONE))])["correct-rule"]
    assert (HOST in fix.fix.title, fix.result.nodes) == (True, ("a", "b"))


def test_a_zone_is_not_the_cause_of_sharing_one_of_its_nodes():
    nodes = [label(node(cpu="64"), zone="z"), label(node("b"), zone="z"), node("c")]
    summary = summarize([*nodes, DB, *deploy("aa", nodeSelector={ZONE: "z"})])
    assert "NodeResourcesFit" in summary.headline
    assert any(text.startswith("Also, the filters left no other zone") for text in summary.details)


def test_a_preferred_node_outside_the_sample_is_put_down_to_sampling():
    nodes = [node(f"n{number:03}") for number in range(110)]
    manifests = [*nodes, label(node("z"), pool="fast"), *deploy(["n000"], affinity=prefer_pool("fast"))]
    assert "probably because the scheduler stops at 100 feasible nodes" in summarize(manifests).headline
    fixes = list_fixes(manifests)
    assert fixes["profile"].result.nodes == ("z",)
    assert "add-selector" not in fixes


def test_a_toleration_is_said_not_to_attract():
    tolerations = [{"key": TAINT[0]["key"], "operator": "Exists"}]
    summary = summarize([node(cpu="64"), node("b", taints=TAINT), *deploy("a", tolerations=tolerations)])
    assert "A toleration allows `b`, but does not attract the pods." in summary.details


def test_a_label_that_no_node_has_puts_the_other_constraint_out_of_action():
    rules = [spread(topologyKey=key, **SOFT)["topologySpreadConstraints"][0] for key in ("rack", HOST)]
    manifests = [node(cpu="64"), node("b"), *deploy("aaa", topologySpreadConstraints=rules)]
    summary = summarize(manifests)
    assert "it skips nodes without `rack`, which another constraint names" in " ".join(summary.details)
    assert not any(text.startswith("It ") for text in summary.details)
    assert list_fixes(manifests)["correct-rule"].fix.title == "Remove its spread over `rack`"


@pytest.mark.slow
def test_pods_on_their_preferred_node_are_not_called_crowded():
    manifests = [node(), FAST, *deploy("bbbbbba", affinity=prefer_pool("fast"))]
    assert "spread" not in list_fixes(manifests)


def test_a_fix_says_when_only_the_periodic_retry_wakes_the_pod(capsys, tmp_path):
    guards = [pod(f"guard-{name}", nodeName=name, affinity=APART) for name in "ab"]
    objects = [*(one | {"apiVersion": "v1"} for one in (*TWO, *guards)), workload() | {"apiVersion": "apps/v1"}]
    text = run(capsys, "explain", "deploy/x", "--fixes", "--verbose", *written(tmp_path, objects)).out
    assert text.count("about 5 minutes for the periodic retry") == 1
    assert "periodic retry" in text.partition("Raise priority")[2]


def test_pods_that_ask_to_be_spread_are_not_offered_packing():
    assert list(list_fixes([*ONE_ZONE, *deploy("abab", **spread())])) == ["second-domain"]
