"""A first line says what the run did to pods, and a short answer gives each cause once."""

from collections import Counter

import pytest

from scheduler.engine.objects import merge_patch
from scheduler.engine.settings import set_version
from scheduler.reports.what_if_answer import build_short_answer
from scheduler.what_if.analysis import Analysis
from scheduler.what_if.over_time.exclusive import add_exclusive_pods
from scheduler.what_if.question import Question
from scheduler.what_if.result import Side
from scheduler.what_if.wording.summary import Summary
from tests.what_if.asking import ask, load, read
from tests.what_if.manifests import ZONE, deployment, node, pod, priority_class, quota, running, workload, zoned_nodes

WEB = deployment("web", 3, "500m")
DB = workload("StatefulSet", "db", 2, "500m") | {"apiVersion": "apps.kruise.io/v1beta1"}
RECREATE = {"strategy": {"type": "Recreate"}}
CLUSTER = [*zoned_nodes(), *running(WEB, "a1", "b1", "c1"), DB, pod("tool", "a1")]


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("release", "effect"),
    [
        ([merge_patch(WEB, {"spec": {"minReadySeconds": 5}})], "changes no pods"),
        ([deployment("idle", 0)], "changes no pods"),
        ([deployment("web", 1, "500m")], "removes 2 pods for default/web"),
        ([deployment("web", 5, "500m", image="app:2")], "adds 2 pods and replaces 3 for default/web"),
        ([merge_patch(DB, {"spec": {"reserveOrdinals": [0]}})], "replaces 1 pod for default/db"),
        (
            [deployment("web", 2, "500m"), deployment("api", 1)],
            "adds 1 pod and removes 1 for default/web and default/api",
        ),
    ],
)
def test_a_release_counts_the_pods_that_its_run_changed(release, effect):
    assert ask(CLUSTER, "apply", release).headline == f"ok: The release fits, and {effect}."


def test_a_release_without_workloads_counts_the_pods_that_it_lets_others_create():
    objects = [node("a"), quota({"pods": "1"}), deployment("web", 3)]
    assert ask(objects, "apply", [quota({"pods": "5"})]).summary == "The release fits, and adds 2 pods for default/web."


@pytest.mark.parametrize(("cpu", "verdict"), [("3", "fails"), ("9", "ok")])
def test_a_pod_that_has_long_been_pending_takes_the_room_of_a_replaced_one(cpu, verdict):
    old, new = (deployment("web", 1, "3", image=image, fields=RECREATE) for image in ("app:1", "app:2"))
    waiting = pod("waiting", cpu=cpu) | {"status": {"phase": "Pending", "qosClass": "Burstable"}}
    state = load([node("a"), *running(old, "a"), waiting])
    state.change_settings(set_version(state.settings, "1.31"))
    assert Analysis(state, Question("apply", read([new]), seeds=1), suggests_fixes=False).answer().verdict == verdict


def test_victims_of_a_release_are_counted_apart():
    objects = [node("a"), node("b", "b"), priority_class("high", 9), *running(deployment("low", 2, "2"), "a", "a")]
    urgent = deployment("api", 1, "2", priorityClassName="high", nodeSelector={"kubernetes.io/hostname": "a"})
    assert (
        ask(objects, "apply", [urgent]).summary == "The release fits, and adds 1 pod for default/api, preempting 1 pod."
    )


def test_an_outage_gives_a_lack_of_room_once_and_does_not_blame_the_lost_nodes():
    objects = [node("a1", "a", 16), node("b1", "b"), *running(deployment("filler", 1, "4"), "b1")]
    for name, cpu in (("small", "1"), ("large", "2")):
        objects += running(deployment(name, 1, cpu), "a1")
    objects += running(deployment("pinned", 1, nodeSelector={ZONE: "a"}), "a1")
    full, pinned = build_short_answer(ask(objects, "outage", nodes=("a1",))).groups
    assert (full.label, pinned.label) == ("2 down", "1 down")
    assert full.cause.startswith("For example, default/large: It needs 2 cpu.")
    assert "taint" not in full.cause


def test_a_node_that_was_unavailable_before_the_outage_is_still_named():
    nodes = [node("a1", "a"), node("b1", "b"), node("c1", "c", unschedulable=True)]
    (group,) = build_short_answer(
        ask([*nodes, *running(deployment("web", 2, "3"), "a1", "b1")], "outage", nodes=("a1",))
    ).groups
    assert group.cause.endswith("It would fit, but c1 is cordoned.")


def build_side(title, unplaced, single):
    metrics = {"never_placed": unplaced, "pods_waiting": unplaced, "single_node_workloads": single}
    return Side(title, 2, 0, {}, {}, 0, title, metrics=metrics | {"pods_preempted": [0, 0, 0]})


@pytest.mark.parametrize(
    ("unplaced", "waiting", "addition"),
    [
        ([0, 0, 0], {}, ", or use Packing, which places Job a/x but may put more workloads on a single node"),
        ([0, 1, 0], {"Job a/x": 1}, ", or use Packing, which places Job a/x (in 2 of 3 runs, against 0) but may put"),
        ([1, 1, 0], {"Job a/x": 2}, ": reason."),
        ([1, 1, 1], {"Job a/y": 3}, ": reason."),
    ],
)
def test_a_comparison_names_the_pod_that_only_the_other_profile_places(unplaced, waiting, addition):
    sides = [build_side("Current", [1, 1, 1], [0, 0, 0]), build_side("Packing", unplaced, [0, 0, 2])]
    counts = {"Current": Counter({"Job a/x": 3}), "Packing": Counter(waiting)}
    assert add_exclusive_pods(Summary("Keep it", "reason"), sides[0], sides, counts).text.startswith(
        f"Keep it{addition}"
    )
