"""What was under way at an import goes on, and what is overdue or fails stays."""

import pytest

from scheduler.analysis.playing.resumption import find_resumption
from scheduler.analysis.playing.stepping import examine_snapshot, needs_controllers
from scheduler.diagnosis.unsimulated import find_unsimulated
from scheduler.engine.clock import SECOND_US
from scheduler.engine.commands import AdvanceClock, DeleteObject
from scheduler.engine.notices import Coverage
from scheduler.engine.objects import merge_patch
from scheduler.engine.state.disruption import is_ready
from scheduler.what_if.edits.edit_assessment import Unsimulated
from scheduler.what_if.runs.baseline import Baseline
from tests.analysis.dumps import NOW_US, at, condition, load, node, play, running, waiting, warning, workload
from tests.what_if import manifests as build
from tests.what_if.asking import ask

KARPENTER = {"finalizers": ["karpenter.sh/termination"]}
LOST = [node("a", "Unknown", -10, tainted=-10), node("b"), *workload(("a", running(ready="False", changed=-10)), cpu=3)]


def list_ready_nodes(state):
    return sorted(pod.node_name for pod in state.pods.values() if is_ready(state, pod))


def stop(seconds, node_name="a", **metadata):
    deletion = {"deletionTimestamp": at(seconds), "deletionGracePeriodSeconds": 30, **metadata}
    return merge_patch(build.pod("old", node_name, 3), {"metadata": deletion, "status": running()})


@pytest.mark.parametrize(
    ("statuses", "events", "ready"),
    [
        ([waiting(-5)], [], 1),
        ([waiting(-400)], [], 0),
        ([waiting(-400)], [warning("Pod", "web-0", "Pulling", "Pulling image") | {"type": "Normal"}], 1),
        ([waiting(-5, "ImagePullBackOff")], [], 0),
        ([waiting(-5, restartCount=1)], [], 0),
        ([waiting(-5)], [warning("Pod", "web-0", "FailedMount", 'secret "keys" not found')], 0),
        ([waiting(-5), waiting(-60, "CrashLoopBackOff")], [], 0),
        ([waiting(-5), waiting(-60, "CrashLoopBackOff"), running()], [], 2),
        ([running(-200, "False", changed=-10)], [], 0),
        ([running(-20, "False")], [warning("Pod", "web-0", "Unhealthy", "Readiness probe failed")], 1),
        ([running(-200, "False")], [warning("Pod", "web-0", "Unhealthy", "Readiness probe failed")], 0),
    ],
)
def test_a_young_pod_that_reports_no_failure_becomes_ready(statuses, events, ready):
    end = play(load([node("a"), *workload(*(("a", status) for status in statuses)), *events]))
    assert len(list_ready_nodes(end)) == ready
    assert all(pod.status.phase == "Running" for pod in end.pods.values() if is_ready(end, pod))


@pytest.mark.parametrize(("deadline", "seconds"), [(25, 25), (3_000, 3_000), (-60, 0), (-300, None)])
def test_a_terminating_pod_stops_with_its_grace_period_unless_it_is_overdue(deadline, seconds):
    end = play(load([node("a"), stop(deadline), build.pod("next", cpu=3)]))
    if seconds is None:
        assert "default/old" in end.pods
    else:
        assert (list(end.pods), list_ready_nodes(end)) == (["default/next"], ["a"])
        assert (end.now_us - NOW_US) // SECOND_US == seconds


def test_a_terminating_pod_on_an_unreachable_node_stops_once_the_node_is_back():
    state = load([node("a", "Unknown", -9_000, tainted=-9_000), node("b"), stop(-8_000)])
    assert not needs_controllers(state, examine_snapshot)
    back = {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "a"}}
    assert not play(state, back | {"status": {"conditions": [condition("Ready", "True", 0)]}}).pods


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("lost", "ready", "seconds"),
    [
        (node("a", "Unknown", -100, tainted=-100), ["b"], 200),
        (node("a", "Unknown", -2), ["b"], 300),
        (node("a", "Unknown", -9_000, tainted=-9_000), [], None),
        (node("a", "True", -2, tainted=-100), ["a"], 0),
    ],
    ids=["tainted", "not tainted yet", "overdue", "back"],
)
def test_a_lost_node_keeps_its_pods_for_the_rest_of_their_toleration(lost, ready, seconds):
    end = play(load([lost, node("b"), *workload(("a", running(ready="False", changed=-100)))]))
    assert list_ready_nodes(end) == ready
    assert seconds is None or 0 <= (end.now_us - NOW_US) / SECOND_US - seconds < 5


@pytest.mark.parametrize(("since", "ready"), [(-5, ["b"]), (-9_000, ["a"])])
def test_karpenter_drains_a_deleted_node_unless_it_is_overdue(since, ready):
    deleted = node("a", deletionTimestamp=at(since), **KARPENTER)
    assert list_ready_nodes(play(load([deleted, node("b"), *workload(("a", running()))]))) == ready


def test_an_old_drain_goes_on_when_the_budget_that_blocks_it_goes():
    deleted, budget = node("a", deletionTimestamp=at(-9_000), **KARPENTER), build.budget("web", maxUnavailable=0)
    blocked = play(load([deleted, node("b"), *workload(("a", running())), budget]))
    assert list_ready_nodes(blocked) == ["a"]
    blocked.handle(DeleteObject("PodDisruptionBudget", "default", "web"))
    assert list_ready_nodes(play(blocked)) == ["b"]


@pytest.mark.parametrize(("is_whole", "ready"), [(True, ["b"]), (False, ["gone"])])
def test_the_pods_of_an_absent_node_are_collected_only_if_all_nodes_were_listed(is_whole, ready):
    state = load([node("b"), *workload(("gone", running()))])
    state.change_settings(state.settings.replace_coverage(Coverage(is_whole=is_whole)))
    assert list_ready_nodes(play(state)) == ready


def test_nothing_is_resumed_twice():
    state = load([*LOST, stop(25, "b")])
    state.switch_controllers(on=True)
    resumption = find_resumption(state)
    assert state.handle(resumption)
    assert not state.handle(resumption)
    assert not state.handle(find_resumption(state))


def test_what_if_leaves_room_for_the_pod_of_a_lost_node():
    assert ask(LOST, "scale-down", nodes=("b",)).verdict == "fails"
    assert ask(LOST, "apply", [build.deployment("new", 1, 3)]).verdict == "fails"


def test_only_the_clock_of_a_mirror_ages_a_dump():
    state = load(LOST)
    state.handle(AdvanceClock(NOW_US + 900 * SECOND_US))
    assert find_resumption(state).evictions
    state.change_settings(state.settings.replace_coverage(Coverage({"pods": "read"})))
    assert not find_resumption(state).evictions


@pytest.mark.parametrize(("deadline", "verdict"), [(25, "ok"), (21_600, "unknown")])
def test_what_if_does_not_wait_out_a_long_grace_period(deadline, verdict):
    assert ask([node("a"), stop(deadline)], "apply", [build.deployment("new", 1, 3)]).verdict == verdict


def test_a_question_can_name_a_node_that_is_being_deleted():
    objects = [node("a", deletionTimestamp=at(-5), **KARPENTER), node("b"), *workload(("a", running()))]
    assert ask(objects, "drain", nodes=("a",)).verdict == "ok"


def test_a_starting_pod_blocks_no_drain():
    objects = [
        node("a"),
        node("b"),
        *workload(("a", running()), ("b", waiting(0))),
        build.budget("web", maxUnavailable=1),
    ]
    assert ask(objects, "drain", nodes=("a",)).verdict == "ok"


def test_a_pod_that_gets_the_room_of_a_stopping_one_is_not_disputed():
    refused = condition("PodScheduled", "False", 0, reason="Unschedulable", message="0/1 nodes are available")
    pending = build.pod("next", cpu=3) | {"status": {"phase": "Pending", "conditions": [refused]}}
    baseline = Baseline(load([node("a"), stop(25), pending]))
    assert (baseline.run.bound, baseline.disputed) == ({"default/next": "a"}, set())
    assert Baseline(load([node("a"), pending])).disputed == {("Pod", "default", "next")}


def test_a_replacement_after_a_loss_is_no_fault_that_the_simulation_lacks():
    assert find_unsimulated(load(LOST), 300) == Unsimulated()
