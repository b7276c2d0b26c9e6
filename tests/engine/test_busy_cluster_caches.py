"""The caches and shortcuts that make a busy cluster fast change no event, whatever happens to the cluster."""

import copy
import math
import random
from contextlib import suppress

import msgspec
import pytest

from scheduler.engine.admission.admission import Context, admit
from scheduler.engine.cluster.pod_info import PodInfo
from scheduler.engine.cluster.pod_label_index import PodLabelIndex
from scheduler.engine.cluster.state import ClusterState
from scheduler.engine.commands import AddObject, DeleteObject, DrainNodes, UpdateObject
from scheduler.engine.controllers.injection import ANNOTATION
from scheduler.engine.errors import Refused
from scheduler.engine.labels import label_selector, map_selector, selector
from scheduler.engine.objects import decode, merge_patch
from scheduler.engine.objects.base import get_key
from scheduler.engine.plugins.default_preemption import dry_run
from scheduler.engine.settings import Settings
from scheduler.engine.simulation import apply, dispatch
from scheduler.engine.simulation.batch import load_simulation
from scheduler.engine.simulation.driver import Budget, Driver, wait_for_any_timer
from scheduler.engine.simulation.fork import fork
from scheduler.engine.state import disruption, objects
from scheduler.engine.state.evictions import EvictionApi
from scheduler.engine.state.input_cache import InputCache
from scripts.busy_cluster import HOSTNAME, build_cluster
from tests.engine.uncached import nothing_kept

SEEDS = range(6)
NAMESPACE = "team"


def load_cluster(seed):
    manifests = msgspec.json.decode(msgspec.json.encode(build_cluster(9, 25, seed)))
    for manifest in manifests:
        if manifest["kind"] == "Node":
            manifest["status"]["allocatable"]["cpu"] = "5"
        elif manifest["kind"] != "Namespace":
            manifest["metadata"]["namespace"] = NAMESPACE
    return load_simulation(manifests, None, seed=seed, settings=Settings(controllers=True))


def choose(state, draw, kind):
    return draw.choice(list(state.objects(kind)))


def write(state, kind, name, **fields):
    manifest = admit(kind, {"kind": kind, "metadata": {"name": name, "namespace": NAMESPACE}, **fields}, Context())
    return state.handle((UpdateObject if state.cluster.get(kind, NAMESPACE, name) else AddObject)(kind, manifest))


def patch(state, kind, old, fields):
    objects.patch(state, kind, old, fields)
    return state.take_emitted()


def delete(state, draw, kind):
    return state.handle(DeleteObject(*get_key(kind, choose(state, draw, kind))))


def add_node(state, draw):
    manifest, name = copy.deepcopy(state.get_manifest(("Node", "", choose(state, draw, "Node").name))), f"n{state.seq}"
    manifest["metadata"] = {"name": name, "labels": manifest["metadata"]["labels"] | {HOSTNAME: name}}
    return state.handle(AddObject("Node", manifest | {"spec": {}}))


def replace_pod(state, draw, pod):
    """Delete a pod, so that its replacement shows what has changed for new pods."""
    return state.handle(DeleteObject(*get_key("Pod", pod))) if draw.random() < 0.8 else []


def change_cluster(state, draw):
    pod, deployment = choose(state, draw, "Pod"), choose(state, draw, "Deployment")
    app, name = {"app": pod.labels.get("app", "")}, f"extra-{draw.randrange(2)}"
    ready = [{"type": "Ready", "status": draw.choice(["True", "False"])}]
    matching = draw.choice([{}, {"matchLabels": app}, {"matchExpressions": [{"key": "app", "operator": "Exists"}]}])
    amount = draw.choice([{"minAvailable": 1}, {"minAvailable": "50%"}, {"maxUnavailable": 2}])
    limits = [{"type": "Container", "default": {"ephemeral-storage": str(draw.randrange(2))}}]
    sidecar = {"containers": [{"name": name, "image": name}]}
    pod_changes = [
        {"status": {"conditions": draw.choice([ready, None])}},
        {"status": {"phase": "Failed"}},
        {"metadata": {"labels": {"app": deployment.name}}},
        {"metadata": {"ownerReferences": None}},
        {"metadata": {"deletionTimestamp": "2026-01-01T00:00:00Z"}},
    ]
    deployment_changes = [
        {"spec": {"replicas": draw.randrange(6)}},
        {"spec": {"template": {"metadata": {"labels": {"version": name}}}}},
        {"spec": {"paused": draw.random() < 0.3, "minReadySeconds": draw.randrange(2)}},
        {"metadata": {"annotations": {ANNOTATION: msgspec.json.encode(sidecar).decode()}}},
    ]
    priority = {"value": draw.randint(-2, 2), "globalDefault": True}
    changes = [
        *[lambda: patch(state, "Pod", pod, draw.choice(pod_changes))] * 3,
        *[lambda: patch(state, "Deployment", deployment, draw.choice(deployment_changes))] * 3,
        lambda: patch(state, "ReplicaSet", choose(state, draw, "ReplicaSet"), {"spec": {"replicas": 1}}),
        lambda: write(state, "PodDisruptionBudget", name, spec={"selector": matching, **amount}),
        lambda: patch(state, "PodDisruptionBudget", choose(state, draw, "PodDisruptionBudget"), {"status": None}),
        lambda: write(state, "Service", name, spec={"selector": draw.choice([app, {"pod-template-hash": "abc"}])}),
        lambda: write(state, "LimitRange", name, spec={"limits": limits}),
        lambda: write(state, "PriorityClass", "usual", **priority),
        lambda: delete(state, draw, draw.choice(["PodDisruptionBudget", "ReplicaSet"])),
        lambda: state.handle(DrainNodes((choose(state, draw, "Node").name,), force=True, delete_emptydir_data=True)),
        lambda: state.handle(DeleteObject("Node", "", choose(state, draw, "Node").name)),
        lambda: add_node(state, draw),
    ]
    return draw.choice(changes)() + replace_pod(state, draw, choose(state, draw, "Pod"))


def iterate_life(seed):
    """Yield the state and its events after each change. Some changes are made in a fork, and some forks are dropped."""
    state, draw = load_cluster(seed), random.Random(seed)
    for _ in range(40):
        changed, events = fork(state) if draw.random() < 0.3 else state, []
        with suppress(Refused):
            events += change_cluster(changed, draw)
        for step in Driver(changed, wait=wait_for_any_timer).iterate_steps(budget=Budget(steps=draw.randrange(20))):
            events += step
        yield changed, events
        state = draw.choice([state, changed])


def sync_all_budgets(state, namespaces):
    disruption.sync_budgets(
        state, [budget for budget in disruption.list_budgets(state) if budget.namespace in namespaces]
    )


def patch_whole_object(kind, value, fields):
    return decode(kind, merge_patch(msgspec.to_builtins(value), fields))


def search_all_nodes(cycle, rows, wanted):
    cycle.snapshot.columns.lowest_priority = -math.inf
    return dry_run.find_candidates(cycle, rows, wanted)


def remove_and_add(cluster, old, new):
    cluster._remove_from_node(old)
    cluster._add_to_node(PodInfo(new.pod))


@pytest.mark.slow
@pytest.mark.parametrize("seed", SEEDS)
def test_a_life_has_the_same_events_without_the_caches(seed, monkeypatch):
    cached = [events for _, events in iterate_life(seed)]
    monkeypatch.setattr(dispatch, "sync_outdated_budgets", sync_all_budgets)
    monkeypatch.setattr(InputCache, "get", lambda *_: None)
    monkeypatch.setattr(PodLabelIndex, "hand_over", lambda *_: PodLabelIndex())
    monkeypatch.setattr(ClusterState, "_replace_on_node", remove_and_add)
    monkeypatch.setattr(apply, "patch_object", patch_whole_object)
    monkeypatch.setattr(selector, "_compile_selector", selector._compile_selector.__wrapped__)
    monkeypatch.setattr("scheduler.engine.plugins.default_preemption.find_candidates", search_all_nodes)
    with nothing_kept():
        for (_, events), expected in zip(iterate_life(seed), cached, strict=True):
            assert events == expected


@pytest.mark.slow
@pytest.mark.parametrize("seed", SEEDS[:3])
def test_the_budget_index_agrees_with_a_scan_after_every_change(seed):
    for state, _ in iterate_life(seed):
        api, budgets, pods = EvictionApi(state), disruption.list_budgets(state), disruption.PodIndex(state)
        for number, budget in enumerate(budgets):
            assert api.get_status(number) == disruption.compute_status(state, budget, pods)
        for pod in state.pods.values():
            covering = [budget for budget in budgets if label_selector(budget.spec.selector).matches(pod.labels)]
            assert list(api.find_budgets(pod).values()) == covering


def check_snapshot(snapshot, number):
    pods = [info for node in snapshot.infos for info in node.pods]
    assert snapshot.columns.lowest_priority <= min(info.priority for info in pods)
    for app in {info.labels["app"] for info in pods}:
        wanted = map_selector({"app": app})
        counts = snapshot.count(("count", app, number), lambda info, app=app: info.labels["app"] == app, wanted)
        assert counts.tolist() == [sum(info.labels["app"] == app for info in node.pods) for node in snapshot.infos]


@pytest.mark.slow
@pytest.mark.parametrize("seed", SEEDS[:3])
def test_the_indexes_of_a_snapshot_agree_with_a_scan_after_every_change(seed):
    for number, (state, _) in enumerate(iterate_life(seed)):
        check_snapshot(state.cluster.snapshot(), number)


def test_the_label_index_finds_pods_that_came_just_before_the_nodes_changed():
    state, draw = load_cluster(0), random.Random(0)
    for number in range(3):
        check_snapshot(state.cluster.snapshot(), number)
        patch(state, "Pod", choose(state, draw, "Pod"), {"metadata": {"labels": {"app": f"new-{number}"}}})
        add_node(state, draw)


def test_a_new_pod_gets_a_sidecar_that_was_added_after_the_last_one_was_admitted():
    state = load_cluster(0)
    for name in ("first", "second"):
        sidecar = msgspec.json.encode({"containers": [{"name": name, "image": name}]}).decode()
        deployment = state.cluster.get("Deployment", NAMESPACE, "app-0")
        fields = {"metadata": {"annotations": {ANNOTATION: sidecar}}}
        patch(state, "Deployment", deployment, fields)
        state.handle(DeleteObject(*get_key("Pod", next(pod for pod in state.pods.values() if "app-0-" in pod.name))))
        Driver(state, wait=wait_for_any_timer).run_until(budget=Budget(steps=20))
        assert [container.name for container in list(state.pods.values())[-1].spec.containers] == ["app", name]
