"""An answer says that a required rule does not hold at the end, which the scheduler never checks again."""

import pytest

from tests.what_if.asking import ask
from tests.what_if.manifests import HOSTNAME, ZONE, deployment, node, running, spread, workload

NODES = [node("n1", "a"), node("n2", "a"), node("n3", "b")]
SPREAD = spread("web", HOSTNAME)
SKEWED = "At the end, the required spread by node of default/web does not hold"


def build_web(replicas, **spec):
    return deployment("web", replicas, "100m", **spec)


def build_follower(key):
    term = {"topologyKey": key, "labelSelector": {"matchLabels": {"app": "cache"}}}
    return build_web(1, affinity={"podAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}})


def test_a_rollout_counts_the_old_pods_and_ends_skewed():
    result = ask([*NODES, *running(build_web(3), "n1", "n2", "n2")], "apply", [build_web(3, **SPREAD)])
    assert (result.verdict, result.summary.partition(". ")[2]) == ("ok", f"{SKEWED} (1 on n1, 0 on n2, 2 on n3).")


@pytest.mark.sweep
@pytest.mark.parametrize(
    "rule",
    [
        spread("web", HOSTNAME, maxSkew=3),
        spread("web", HOSTNAME, whenUnsatisfiable="ScheduleAnyway"),
        spread("web", HOSTNAME, matchLabelKeys=["pod-template-hash"]),
        spread("other", HOSTNAME),
    ],
)
def test_a_rule_that_holds_or_requires_nothing_is_not_mentioned(rule):
    result = ask([*NODES, *running(build_web(3), "n1", "n2", "n2")], "apply", [build_web(3, **rule)])
    assert "hold" not in result.summary


def test_scaling_in_a_stateful_set_can_break_its_spread():
    old, new = (workload("StatefulSet", "web", replicas, "100m", **SPREAD) for replicas in (4, 3))
    result = ask([*NODES, *running(old, "n1", "n1", "n2", "n3")], "apply", [new])
    assert f"{SKEWED} (2 on n1, 1 on n2, 0 on n3)." in result.summary


@pytest.mark.parametrize(
    ("kind", "fields"),
    [
        ("drain", {"nodes": ("n2",)}),
        ("drain", {"nodes": ("n2",), "surge": 1}),
        ("outage", {"nodes": ("n2",)}),
        ("scale-down", {"nodes": ("n2",)}),
    ],
)
def test_each_question_about_nodes_tells_of_the_workloads_that_it_moves(kind, fields):
    web = running(build_web(5, **spread("web", ZONE)), "n2", "n3", "n3", "n3", "n3")
    assert "by zone of default/web does not hold (1 in a, 4 in b)." in ask([*NODES, *web], kind, **fields).summary
    assert "hold" not in ask([*NODES, *web], kind, **fields | {"nodes": ("n1",)}).summary


def test_new_nodes_for_a_pending_pod_may_not_restore_the_spread():
    web = running(deployment("web", 5, **SPREAD), *["n1"] * 4)
    assert SKEWED in ask([NODES[0], *web], "scale-up", like=("n1",)).summary


def test_a_workload_that_lacks_pods_is_told_only_of_that():
    result = ask([*NODES, *running(build_web(6, **SPREAD), *["n1", "n2", "n3"] * 2)], "drain", nodes=("n1",))
    assert (result.verdict, "hold" in result.summary) == ("fails", False)


@pytest.mark.parametrize(("key", "target", "is_broken"), [(HOSTNAME, "n2", 1), (ZONE, "n2", 0), (ZONE, "n3", 1)])
def test_a_pod_stays_behind_when_the_one_that_it_requires_moves(key, target, is_broken):
    objects = [*NODES, *running(deployment("cache", 1), "n1"), *running(build_follower(key), "n1")]
    summary = ask(objects, "apply", [deployment("cache", 1, nodeSelector={HOSTNAME: target})]).summary
    place = "on a node" if key == HOSTNAME else "in a zone"
    assert (f"pod affinity of default/web does not hold (1 pod {place} without app=cache)." in summary) == is_broken
    assert ("hold" in summary) == is_broken
