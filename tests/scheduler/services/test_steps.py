"""The Step that always goes on, what it says, and the history that Back moves through."""

import io
from itertools import pairwise

import pytest
from django.core.management import call_command

from scheduler import services, store
from scheduler.engine.settings import Settings
from scheduler.engine.state.owners import MANAGED
from scheduler.manifests.demo import autoscaled_manifests
from scheduler.selectors.history import History, HistoryCursor, Position
from scheduler.selectors.steps import describe_steps, format_wait
from scheduler.services.loading.imports import DEMOS
from scheduler.services.resources.workloads import workloads_scale
from tests.sampling import sample_cases
from tests.scheduler.builders import a_cluster, a_node, a_pod
from tests.scheduler.random_life import Life
from tests.scheduler.run_stories import change, finish
from tests.scheduler.runner.running import runner, turns
from tests.what_if.manifests import deployment, running

__all__ = ["runner"]
pytestmark = [pytest.mark.django_db, pytest.mark.usefixtures("no_redis"), pytest.mark.above_the_store]


def summarize(cluster, position=None, **options):
    cluster.refresh_from_db()
    return describe_steps(cluster, position or Position(cluster.seq), **options)


def step_to_end(cluster, **options):
    """Return what was said at each position, from the first to the last."""
    summaries = {}
    for _ in range(40):
        summary = summarize(cluster, **options)
        summaries[Position(cluster.seq)] = summary
        assert bool(summary.outlook.end) == (services.take_step(cluster.pk, **options) is None)
        if summary.outlook.end:
            return summaries
    raise AssertionError("the steps do not end")


def walk_history(cluster, **options):
    """Return the positions that Back visits, oldest first. Step must visit the same ones."""
    cluster.refresh_from_db()
    positions = [History(cluster, Position(cluster.seq)).here]
    while behind := History(cluster, positions[0], **options).find_last_step():
        assert next(History(cluster, behind[0], **options).iterate_next_steps()).end == positions[0]
        positions.insert(0, behind[0])
    return positions


@pytest.mark.parametrize("by_phase", [False, True])
def test_a_cursor_finds_the_steps_that_a_new_history_does(by_phase):
    cluster = services.cluster_create("c", [a_node("a"), a_node("b"), *map(a_pod, "pqrs")])
    services.take_step(cluster.pk, by_phase=True)
    while services.take_step(cluster.pk):
        pass
    positions = walk_history(cluster, by_phase=True)
    assert any(position.phase for position in positions)
    cursor = HistoryCursor(cluster, positions[0], by_phase=by_phase)
    for position in positions:
        cursor.advance_to(position)
        fresh = History(cluster, position, by_phase=by_phase)
        assert cursor.run == fresh.run
        assert cursor.find_last_step() == fresh.find_last_step()
        assert cursor.find_next_step() == fresh.find_next_step()


@pytest.mark.slow
def test_the_tour_does_what_each_step_announces_and_its_history_repeats_it():
    cluster = DEMOS["tour"]()
    summaries = step_to_end(cluster)
    said = list(summaries.values())
    assert len(said) <= 31
    for before, after in pairwise(said):
        if before.outlook.text.startswith("Schedule"):
            assert after.last.startswith(f"`{before.outlook.text.split('`')[1]}`")
        else:
            assert before.outlook.text.endswith(after.last)
    assert "In 8s: `shop/report` moves to ActiveQ: the backoff expired." in [summary.outlook.text for summary in said]
    assert "`shop/payments` preempts `shop/preview` on `node-c2`." in [summary.last for summary in said]
    assert walk_history(cluster) == list(summaries)
    assert {position: summarize(cluster, position) for position in summaries} == summaries


@pytest.mark.sweep
@pytest.mark.parametrize("by_phase", [True, False], ids=["stepped by phase", "stepped whole"])
@pytest.mark.parametrize(
    ("nodes", "cpu", "phases"),
    [(2, "1", "Pop Filter Map Reduce Sum Select"), (1, "1", "Pop Filter Select"), (2, "99", "Pop Filter")],
)
def test_the_history_of_a_cycle_has_its_main_phases(nodes, cpu, phases, by_phase):
    cluster = a_cluster(nodes, 0, 0, more=[a_pod("web", cpu)])
    stepped = step_to_end(cluster, by_phase=by_phase)
    positions = walk_history(cluster, by_phase=True)
    assert [summarize(cluster, at, by_phase=True).last.split()[0] for at in positions[1:-1]] == phases.split()
    assert walk_history(cluster) == [positions[0], positions[-1]]
    assert (positions == list(stepped)) == by_phase


@pytest.mark.slow
def test_an_edit_is_one_step_and_undone_steps_leave_the_history():
    cluster = a_cluster(2, 2, 0)
    start = cluster.seq
    first, undone = services.take_step(cluster.pk), services.take_step(cluster.pk)
    services.undo(cluster.pk)
    assert walk_history(cluster) == [Position(start), Position(first)]
    edited = services.objects_apply(cluster.pk, [a_pod(f"new-{number}") for number in range(50)]).last_seq
    assert summarize(cluster).last == "Edit 1. Add: `50 Pods`."
    last = services.take_step(cluster.pk)
    assert [position.seq for position in walk_history(cluster)] == [start, first, edited, last]
    assert summarize(cluster, Position(undone)).outlook.text.startswith("These steps were undone")


@pytest.mark.slow
@pytest.mark.parametrize("seed", sample_cases(range(25), 25))
def test_back_and_step_are_opposites_after_random_edits_and_resets(seed):
    cluster = a_cluster(3, 5, 2)
    Life(cluster.pk, seed).live(40)
    assert set(walk_history(cluster)) <= set(walk_history(cluster, by_phase=True))
    for seq in sample_cases(range(1, cluster.seq + 1), 7):
        assert summarize(cluster, Position(seq), by_phase=bool(seq % 2)).outlook.text


@pytest.mark.slow
def test_step_and_a_run_until_done_switch_the_controllers_on(runner):
    stepped, run, settled = (a_cluster(2, 1, 0, more=[deployment("api", 2)]) for _ in range(3))
    summaries = step_to_end(stepped)
    said = list(summaries.values())
    assert said[1].outlook.text == said[2].last == "Deployment `default/api` creates 1 ReplicaSet."
    assert said[-1].outlook.text == "Nothing is left to step. 3 pods are on nodes. `default/api` has 2 of 2 pods Ready."
    services.run_start(run.pk, 0, "done")
    assert turns(runner, run).wanted_reason.startswith("Controllers were switched on")
    assert walk_history(run) == walk_history(stepped) == list(summaries)
    services.run_start(settled.pk, 0, "settled")
    assert not store.state_at(turns(runner, settled).pk).settings.controllers


@pytest.mark.slow
def test_a_workload_that_is_stuck_in_the_real_cluster_stays_short():
    stuck = deployment("stuck", 2)
    stuck["status"] = {"conditions": [{"type": "ReplicaFailure", "status": "True", "message": "webhook denied"}]}
    cluster = a_cluster(2, 0, 0, more=[stuck])
    assert services.take_step(cluster.pk) is None
    services.objects_apply(cluster.pk, [deployment("api", 1)])
    *_, ending = step_to_end(cluster).values()
    assert ending.outlook.text == (
        "Nothing is left to step. 1 pod is on a node. `default/api` has 1 of 1 pod Ready. "
        "Short of pods: `default/stuck`."
    )
    assert ending.outlook.end.has_problems


@pytest.mark.slow
def test_an_imported_workload_follows_an_edit_that_keeps_its_generation():
    imported = deployment("api", 1) | {"status": {"observedGeneration": 4}}
    imported["metadata"]["generation"] = 4
    cluster = a_cluster(2, 0, 0, more=[imported])
    assert summarize(cluster).outlook.end
    workloads_scale(cluster.pk, [("Deployment", "default", "api")], 2)
    *_, ending = step_to_end(cluster).values()
    assert ending.outlook.text == "Nothing is left to step. 2 pods are on nodes. `default/api` has 2 of 2 pods Ready."


def test_step_starts_the_autoscalers_that_the_user_chose():
    settings = Settings().change_autoscaling(mode="detected")
    kept = [
        manifest
        for manifest in autoscaled_manifests()
        if manifest["kind"] not in (*MANAGED, "Pod", "Node", "NodeClaim")
    ]
    cluster = a_cluster(0, 1, 0, more=[*kept, a_node("tiny", cpu="100m")], settings=settings)
    said = list(step_to_end(cluster).values())
    assert said[2].last.startswith("Karpenter creates 1 NodeClaim for pods such as `default/")
    assert sum("The new node is for pods such as `default/" in summary.last for summary in said) == 1
    assert not said[-1].outlook.end.has_problems


@pytest.mark.sweep
@pytest.mark.parametrize(("mode", "nodes"), [("declared", 2), ("off", 1)])
def test_step_runs_the_cluster_autoscaler_that_the_input_shows(mode, nodes):
    container = {"name": "main", "image": "cluster-autoscaler:v1.34.0", "args": ["--nodes=1:5:web"]}
    autoscaler = a_pod("cluster-autoscaler-1", namespace="kube-system", nodeName="a", containers=[container])
    objects = [
        a_node("a", **{"eks.amazonaws.com/nodegroup": "web"}),
        autoscaler,
        *running(deployment("web", 1, 3), "a"),
    ]
    cluster = a_cluster(0, 0, 0, more=objects, settings=Settings().change_autoscaling(mode=mode))
    workloads_scale(cluster.pk, [("Deployment", "default", "web")], 2)
    said = " ".join(summary.last for summary in step_to_end(cluster).values())
    assert cluster.node_set.count() == nodes
    assert ("creates 1 node for pods such as `default/web-" in said) == (nodes == 2)


def test_the_end_names_untouched_workloads_that_are_not_ready():
    objects = list(autoscaled_manifests())
    for pod in (one for one in objects if one["kind"] == "Pod" and one["spec"].get("nodeName")):
        pod["spec"]["tolerations"] = [{"operator": "Exists"}]  # so the lost node keeps its pods
    ending = summarize(finish(a_cluster(0, 0, 0, more=objects, settings=Settings(controllers=True)))).outlook.text
    assert "`shop/checkout`" in ending.partition("Short of pods:")[2]


def test_a_stopped_rollout_names_its_partition():
    database = deployment("db", 2) | {"kind": "StatefulSet"}
    database["spec"]["updateStrategy"] = {"type": "RollingUpdate", "rollingUpdate": {"partition": 1}}
    cluster = finish(a_cluster(2, 0, 0, more=[database]))
    change(cluster, [("StatefulSet", "default", "db")], {"spec": {"template": {"metadata": {"labels": {"v": "2"}}}}})
    assert "1 old left. The partition is 1 in `db`." in summarize(finish(cluster)).outlook.text


@pytest.mark.slow
def test_steps_end_where_a_run_ends_although_a_controller_retries_for_ever(runner):
    quota = {"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "none"}, "spec": {"hard": {"pods": "0"}}}
    stepped, run = (a_cluster(1, 0, 0, more=[quota, deployment("api", 1)]) for _ in range(2))
    *_, ending = step_to_end(stepped).values()
    assert ending.outlook.end.is_out_of_time or ending.outlook.end.timer_us is not None
    services.run_start(run.pk, 0, "done")
    assert turns(runner, run).seq == stepped.seq


def test_the_command_steps_past_an_empty_active_queue():
    cluster = a_cluster(0, 0, 0, more=[a_node("n1"), deployment("api", 1)])
    output = io.StringIO()
    call_command("step", cluster.name, "--by=next", "-n", "9", stdout=output)
    *_, scheduled, ready, end = output.getvalue().splitlines()
    assert scheduled.endswith(" is scheduled to n1.")
    assert ready.endswith(" becomes Ready.")
    assert end == "No more steps to run."


def test_new_pods_get_the_sidecar_and_the_priority_that_only_the_imported_pods_show():
    web = deployment("web", 1)
    web["spec"]["template"]["spec"]["priorityClassName"] = "not-in-the-input"
    *owners, pod = running(web, "n1")
    sidecar = {"name": "proxy", "image": "proxy", "resources": {"requests": {"cpu": "2"}}}
    pod["spec"] = pod["spec"] | {"priority": 7, "containers": [*pod["spec"]["containers"], sidecar]}
    cluster = a_cluster(0, 0, 0, more=[a_node("n1", cpu="5"), *owners, pod])
    assert summarize(cluster).outlook.end
    workloads_scale(cluster.pk, [("Deployment", "default", "web")], 2)
    summaries = step_to_end(cluster)
    pods = store.state_at(cluster.pk).pods.values()
    assert sorted((pod.node_name or "", pod.priority) for pod in pods) == [("", 7), ("n1", 7)]
    assert walk_history(cluster)[1:] == list(summaries)


def test_the_end_says_why_an_autoscalers_empty_nodes_stay():
    cluster = DEMOS["autoscaled"]()
    workloads_scale(cluster.pk, [("Deployment", "batch", "render")], 0)
    finish(cluster)
    assert "2 empty nodes stay: Run does not simulate routine scale-down." in summarize(cluster).outlook.text


def test_a_wait_is_rounded_to_the_nearest_tenth_or_second():
    waits_us = (1, 500_001, 1_280_000, 9_990_000, 30_010_000)
    assert list(map(format_wait, waits_us)) == ["0.1s", "0.5s", "1.3s", "10s", "30s"]
