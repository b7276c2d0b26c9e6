"""A workload is held only if its real controller has failed to do what the simulated one would."""

import pytest

from scheduler.analysis.playing.dry_run import dry_run
from scheduler.analysis.playing.stepping import (
    examine_snapshot,
    force_controllers,
    needs_controllers,
    start_needed_controllers,
)
from scheduler.analysis.workloads.summaries import summarize_workloads
from scheduler.engine.commands import AddObject, DeleteObject, UpdateObject
from scheduler.engine.objects import merge_patch
from scheduler.engine.simulation.fork import fork
from tests.analysis.dumps import condition, load, node, play, running, waiting, warning, workload
from tests.what_if import manifests as build

LABEL = {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "a", "labels": {"disk": "ssd"}}}
WEB = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web", "namespace": "default"}}
WEBHOOK = 'admission webhook "images.example.com" denied the request: the image is not signed'
QUOTA = 'pods "web" is forbidden: exceeded quota: team, requested: pods=1, used: pods=1, limited: pods=1'
BIG_QUOTA = 'pods "web" is forbidden: exceeded quota: team, requested: cpu=5, used: cpu=0, limited: cpu=4'
NO_CLASS = 'pods "web-" is forbidden: no PriorityClass with name gold was found'
PENDING = {"phase": "Pending", "qosClass": "Burstable"}


def refuse(message, *pods, **spec):
    failure = condition("ReplicaFailure", "True", -600, reason="FailedCreate", message=message)
    return workload(*pods, replicas=len(pods) + 1, status={"conditions": [failure]}, **spec)


def quota(hard, used):
    return build.quota(hard) | {"status": {"hard": hard, "used": used}}


def count_ready(state):
    return next(summary.ready for key, summary in summarize_workloads(state).items() if key[2] == "web")


def test_an_ordered_start_goes_on_after_its_first_pod_gets_a_node():
    objects = workload(("", PENDING), kind="StatefulSet", replicas=3, nodeSelector={"disk": "ssd"})
    assert count_ready(play(load([node("a"), *objects]), LABEL)) == 3


def test_a_rollout_goes_on_after_its_new_pod_gets_a_node():
    selector = {"spec": {"template": {"spec": {"nodeSelector": {"disk": "ssd"}}}}}
    stuck = play(load([node("a"), *workload(("a", running()), ("a", running()))]), WEB | selector)
    objects = [
        stuck.get_manifest((kind, one.namespace or "", one.name))
        for kind in ("Node", "Deployment", "ReplicaSet", "Pod")
        for one in stuck.objects(kind)
    ]
    versions = {"Deployment": "apps/v1", "ReplicaSet": "apps/v1"}
    dump = [{"apiVersion": versions.get(one["kind"], "v1"), **one} for one in objects]
    assert len(stuck.pods) == 3
    end = play(load(dump), LABEL)
    assert [pod.spec.node_selector for pod in end.pods.values()] == [{"disk": "ssd"}] * 2


@pytest.mark.parametrize(
    ("objects", "command", "ready"),
    [
        (
            [*refuse(QUOTA), quota({"pods": "1"}, {"pods": "1"}), build.pod("old", "a")],
            DeleteObject("Pod", "default", "old"),
            1,
        ),
        (refuse(NO_CLASS, priorityClassName="gold"), AddObject("PriorityClass", build.priority_class("gold", 1)), 1),
        (
            [*refuse(WEBHOOK), quota({"pods": "1"}, {"pods": "1"}), build.pod("old", "a")],
            DeleteObject("Pod", "default", "old"),
            0,
        ),
        (refuse(WEBHOOK), AddObject("ResourceQuota", build.quota({"pods": "9"})), 0),
    ],
    ids=["freed quota", "new class", "a webhook behind a quota", "a webhook and a new quota"],
)
@pytest.mark.parametrize("runs_first", [False, True])
def test_a_refused_workload_starts_only_when_its_own_obstacle_goes(objects, command, ready, runs_first):
    state = load([node("a"), *objects])
    if runs_first:
        state = play(state)
        assert count_ready(state) == 0
        state.handle(command)
        assert count_ready(play(state)) == ready
    else:
        assert count_ready(dry_run(state, [command]).after) == ready


@pytest.mark.parametrize(
    ("objects", "ready"),
    [
        ([*refuse(QUOTA), quota({"pods": "1"}, {"pods": "0"})], 1),
        ([*refuse(NO_CLASS, priorityClassName="gold"), build.priority_class("gold", 1)], 1),
        ([*refuse(BIG_QUOTA), quota({"cpu": "4"}, {"cpu": "0"})], 0),
        (workload(("a", running(-3)), kind="StatefulSet", replicas=2), 2),
        (workload(("a", running()), kind="StatefulSet", replicas=2), 1),
        (
            [
                *workload(("a", running(-3)), kind="StatefulSet", replicas=2),
                warning("StatefulSet", "web", "FailedCreate", WEBHOOK),
            ],
            1,
        ),
        (
            [
                merge_patch(one, {"metadata": {"generation": 2}})
                for one in workload(("a", running()), kind="StatefulSet", replicas=2)
            ],
            2,
        ),
    ],
    ids=["quota has room", "class exists", "larger real pods", "just ready", "long ready", "refused", "just scaled"],
)
def test_a_controller_goes_on_if_the_real_one_has_had_no_time(objects, ready):
    assert count_ready(play(load([node("a"), *objects]))) == ready


def test_a_starting_pod_does_not_release_its_workload():
    assert len(play(load([node("a"), *refuse(WEBHOOK, ("a", waiting(-5)))])).pods) == 1


def test_the_deletion_of_the_refusing_webhook_releases_a_workload():
    kind = "ValidatingWebhookConfiguration"
    webhook = {"apiVersion": "admissionregistration.k8s.io/v1", "kind": kind, "metadata": {"name": "images"}}
    state = load([node("a"), *refuse(WEBHOOK), webhook | {"webhooks": [{"name": "images.example.com"}]}])
    assert count_ready(dry_run(state, [DeleteObject(kind, "", "images")]).after) == 1


@pytest.mark.parametrize("are_running", [False, True])
def test_a_larger_quota_releases_a_workload_whose_real_pods_exceed_it(are_running):
    snapshot = load([node("a"), *refuse(BIG_QUOTA), quota({"cpu": "4"}, {"cpu": "0"})])
    state, facts = fork(snapshot), examine_snapshot(snapshot)
    if are_running:
        force_controllers(state, lambda _: facts, wakes_autoscalers=False)
    assert not needs_controllers(state, lambda _: facts)
    state.handle(UpdateObject("ResourceQuota", quota({"cpu": "8"}, {"cpu": "0"})))
    assert start_needed_controllers(state, lambda _: facts)
    assert not needs_controllers(state, lambda _: facts)
    assert count_ready(play(state)) == 1


@pytest.mark.parametrize(
    ("spec", "images"),
    [({"replicas": 3}, ["app:1"] * 3), ({"template": {"spec": build.pod_spec(image="app:2")}}, ["app:2"] * 2)],
)
def test_a_deployment_whose_replica_set_is_not_in_the_input_follows_an_edit(spec, images):
    objects = [one for one in workload(("a", running()), ("a", running())) if one["kind"] != "ReplicaSet"]
    for pod in objects[1:]:
        pod["metadata"]["labels"] = {"app": "web", "pod-template-hash": "1"}
    end = play(load([node("a"), *objects]), WEB | {"spec": spec})
    assert [pod.spec.containers[0].image for pod in end.pods.values()] == images
