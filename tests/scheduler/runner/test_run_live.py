"""The run that follows a write by kubectl: in real time, but hurried while a pod stops or a node launches."""

import math
from types import SimpleNamespace

import pytest

from dashboard.board.frames.presenters import FramePresenter
from dashboard.board.frames.schemas import Rights, View
from scheduler import services, store
from scheduler.engine.clock import SECOND_US
from scheduler.engine.workloads.deployment_conditions import is_past_deadline
from scheduler.execution import live_clock
from scheduler.models import Cluster
from scheduler.runner import deadlines, pace, run
from scheduler.runner.loop import Runner
from scheduler.services.loading.imports import DEMOS
from scheduler.services.running.runs import run_live, set_run_pace
from scheduler.services.writing import notifications
from tests.engine.workload_world import a_template, a_workload
from tests.scheduler.builders import a_cluster, a_node, a_pod

pytestmark = [pytest.mark.django_db, pytest.mark.above_the_store]


@pytest.fixture
def clock(monkeypatch, redis_url):
    """Real time, which only the test moves."""
    clock = SimpleNamespace(seconds=1_000.0)
    fake = SimpleNamespace(monotonic=lambda: clock.seconds, time=lambda: clock.seconds)
    for module in (run, pace, live_clock, deadlines):
        monkeypatch.setattr(module, "time", fake)
    monkeypatch.setattr(run, "SLICE_SECONDS", math.inf)
    initialize = pace.Pace.__init__
    monkeypatch.setattr(pace.Pace, "__init__", lambda *args: initialize(*args, began=clock.seconds))
    return clock


def play_live(cluster, clock, limit=60.0, live=None):
    """Run live for at most `limit` real seconds, and return how many passed."""
    run_live(cluster.pk)
    live, began = live or run.Run(cluster.pk, "test"), clock.seconds
    while clock.seconds - began < limit:
        if not live.advance():
            live.end()
            break
        clock.seconds += live.seconds_to_sleep()
    cluster.refresh_from_db()
    return clock.seconds - began


def read_pods(cluster):
    with store.reading(cluster.pk) as state:
        return {pod.name: pod.node_name for pod in state.pods.values()}


def create_cluster(clock, *pods):
    cluster = a_cluster(nodes=1, pods=0, bound=0)
    services.objects_apply(cluster.pk, list(pods))
    play_live(cluster, clock)
    return cluster


def test_a_pod_with_a_duration_runs_for_that_long(clock):
    cluster, pod = a_cluster(pods=0, bound=0), a_pod("job")
    pod["metadata"]["annotations"] = {"podium.dev/duration": "5s"}
    services.objects_apply(cluster.pk, [pod])
    assert play_live(cluster, clock) == pytest.approx(5, abs=0.2)
    assert (read_pods(cluster), cluster.wanted) == ({}, "paused")


def test_a_few_pods_are_bound_in_one_commit_that_is_announced_after_the_pause(clock, monkeypatch):
    cluster, announced = a_cluster(pods=3, bound=0), set()
    run_live(cluster.pk)

    def record_news(message):
        announced.add((message["seq"], Cluster.objects.get(pk=cluster.pk).wanted))

    monkeypatch.setattr(notifications, "_announce", record_news)
    play_live(cluster, clock)
    assert [bool(node) for node in read_pods(cluster).values()] == [True] * 3
    assert announced == {(cluster.seq, "paused")}


def describe_cluster(cluster):
    return FramePresenter(Cluster.objects.get(pk=cluster.pk), View("board"), Rights()).describe_cluster()


def test_a_pod_stops_within_a_second_and_the_board_knows_the_rate(clock):
    cluster = create_cluster(clock, a_pod("web"))
    before_us = cluster.now_us
    services.objects_delete(cluster.pk, [("Pod", "default", "web")], grace_period_seconds=30)
    run_live(cluster.pk)
    assert describe_cluster(cluster)["rate"] == 30
    assert play_live(cluster, clock) == pytest.approx(1, abs=0.2)
    assert (read_pods(cluster), cluster.now_us - before_us) == ({}, 30 * SECOND_US)


def test_a_node_launches_within_a_second(clock):
    cluster = DEMOS["autoscaled"]("live")
    with store.reading(cluster.pk) as state:
        nodes_before = len(list(state.cluster))
    play_live(cluster, clock, limit=12)  # Karpenter decides after 10 s, and a launch takes 60 s
    with store.reading(cluster.pk) as state:
        assert len(list(state.cluster)) > nodes_before


def test_a_toleration_lasts_and_a_write_meanwhile_is_scheduled_at_its_own_time(clock):
    toleration = {"key": "down", "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 600}
    cluster = create_cluster(clock, a_pod("web", tolerations=[toleration]))
    tainted = a_node("node-0") | {"spec": {"taints": [{"key": "down", "effect": "NoExecute"}]}}
    services.objects_apply(cluster.pk, [tainted, a_node("spare")])
    live, before_us = run.Run(cluster.pk, "test"), cluster.now_us
    seconds = play_live(cluster, clock, limit=10, live=live)
    services.objects_apply(cluster.pk, [a_pod("late")])
    play_live(cluster, clock, limit=0.01, live=live)
    assert (read_pods(cluster), cluster.wanted) == ({"web": "node-0", "late": "spare"}, "running")
    assert (cluster.now_us - before_us) / SECOND_US == pytest.approx(seconds, abs=0.1)


@pytest.mark.parametrize(("until", "is_scheduled"), [(None, True), ("done", True), ("cycle=+1", False)])
def test_a_write_just_before_the_pause_is_run_unless_a_stop_condition_is_met(clock, monkeypatch, until, is_scheduled):
    cluster = a_cluster(pods=1)

    def write_then_pause(*args, **kwargs):
        monkeypatch.setattr(run, "run_pause", services.run_pause)
        services.objects_apply(cluster.pk, [a_pod("late")])
        run_live(cluster.pk)
        return services.run_pause(*args, **kwargs)

    monkeypatch.setattr(run, "run_pause", write_then_pause)
    if until:
        services.run_start(cluster.pk, 0, until)
    play_live(cluster, clock)
    assert (bool(read_pods(cluster)["late"]), cluster.wanted) == (is_scheduled, "paused")


def read_pace(cluster):
    shown = describe_cluster(cluster)
    return shown["speed"], shown["steps_per_second"]


@pytest.mark.parametrize(
    ("choose", "expected"),
    [
        (services.run_pause, (10, 3)),
        (services.run_start, (10, None)),
        (lambda cluster_id: services.run_speed(cluster_id, 2), (2, None)),
        (lambda cluster_id: set_run_pace(cluster_id, 50), (10, 50)),
    ],
)
def test_a_live_run_keeps_the_users_pace_for_later(choose, expected):
    cluster = a_cluster()
    services.run_start(cluster.pk, 10, steps_per_second=3)
    services.run_pause(cluster.pk)
    run_live(cluster.pk)
    assert read_pace(cluster) == (1, None)
    choose(cluster.pk)
    assert read_pace(cluster) == expected


def test_a_users_run_is_left_as_it_is():
    cluster = a_cluster()
    services.run_start(cluster.pk, 10, "cycle=+5")
    before = Cluster.objects.values().get(pk=cluster.pk)
    run_live(cluster.pk)
    assert Cluster.objects.values().get(pk=cluster.pk) == before


@pytest.mark.slow
@pytest.mark.parametrize("is_paused", [False, True])
def test_the_board_rests_while_a_deadline_passes_in_real_time(clock, is_paused):
    cluster, runner = a_cluster(nodes=1, pods=0, bound=0), Runner()
    stuck = a_workload("Deployment", 1, template=a_template(cpu="99")) | {"apiVersion": "apps/v1"}
    services.objects_apply(cluster.pk, [stuck])
    run_live(cluster.pk)

    def has_failed_after(seconds):
        for _ in range(10):
            clock.seconds += seconds / 10
            runner.turn()
        assert Cluster.objects.get(pk=cluster.pk).wanted == "paused"
        return is_past_deadline(store.state_at(cluster.pk).cluster.get("Deployment", "default", "web").status)

    assert not has_failed_after(10)
    if is_paused:
        services.run_pause(cluster.pk)
    assert not has_failed_after(580)
    assert has_failed_after(40) != is_paused
