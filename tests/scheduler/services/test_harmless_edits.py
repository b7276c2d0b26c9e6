"""With keyed draws, an edit that concerns no other pod changes no other pod."""

import random
from pathlib import Path

import pytest

from scheduler import store
from scheduler.analysis.playing.settling import Failures
from scheduler.engine.commands import CreateObject, UpdateObject
from scheduler.engine.events import to_plain_data
from scheduler.engine.simulation.driver import Budget, Driver
from scheduler.engine.simulation.fork import fork
from scheduler.manifests.demo.production import PRODUCTION_DUMP
from scheduler.manifests.files.sources import Source
from scheduler.manifests.importing.admit import Admission
from scheduler.services.edits.draws import use_keyed_draws
from scheduler.services.loading.imports import DEMOS, cluster_import
from tests.sampling import sample_cases
from tests.scheduler.builders import STEPPED_DEMOS

pytestmark = [pytest.mark.django_db, pytest.mark.above_the_store]
DATA = Path(__file__).parents[2] / "data"
EXTRA = "extra"
HUGE_POD = {
    "apiVersion": "v1",
    "kind": "Pod",
    "metadata": {"name": EXTRA},
    "spec": {"containers": [{"name": "a", "image": "a", "resources": {"requests": {"cpu": "9000", "memory": "1Gi"}}}]},
}
TAINTED_NODE = {
    "apiVersion": "v1",
    "kind": "Node",
    "metadata": {"name": EXTRA, "labels": {"kubernetes.io/hostname": EXTRA}},
    "spec": {"taints": [{"key": "reserved", "effect": "NoSchedule"}]},
    "status": {"allocatable": {"cpu": "8", "memory": "32Gi", "pods": "110"}},
}


def label_node(state):
    # Any update of a node refreshes the counts of its images, which 1.16 scores with.
    node = to_plain_data(min(state.objects("Node"), key=lambda node: len(node.status.images or ())))
    node["metadata"].setdefault("labels", {})["unread"] = "yes"
    return state.handle(UpdateObject("Node", node))


def add_huge_pod(state):
    return state.handle(CreateObject(*Admission(state).create(HUGE_POD)))


def add_tainted_node(state):
    return state.handle(CreateObject(*Admission(state).create(TAINTED_NODE)))


EDITS = label_node, add_huge_pod, add_tainted_node


def load_state(name):
    if name in DEMOS:
        cluster = DEMOS[name]()
    else:
        file, _, version = name.partition("@")
        path = PRODUCTION_DUMP if file == PRODUCTION_DUMP.name else DATA / file
        cluster = cluster_import("a", [Source(file, path)], kube_version=version, controllers=True).cluster
    use_keyed_draws(cluster.pk)
    cluster.refresh_from_db()
    _, state = store.borrow(cluster.pk, cluster.seq)
    if name.startswith("production"):
        for deployment in map(to_plain_data, list(state.objects("Deployment"))[:6]):
            deployment["spec"]["replicas"] += 5
            state.handle(UpdateObject("Deployment", deployment))
    return state


def run_to_end(start, seed, edit=lambda state: [], edit_step=0):
    """Return the number of steps, and the node of every other pod that the run had, by key and UID."""
    state = fork(start, autoscalers=True)
    state.seed, state.stops_at_once = seed, False
    failures, nodes, steps = Failures(), {}, 0
    driver = Driver(state, wait=lambda state: failures.get_ending(state).find_next_us(state))

    def iterate_steps():
        yield from driver.iterate_steps(budget=Budget(edit_step))
        failures.observe(edit(state))
        yield from driver.iterate_steps(budget=Budget(5000))

    for events in iterate_steps():
        steps += 1
        failures.observe(events)
        nodes |= {(pod.key, pod.uid): pod.node_name for pod in state.pods.values() if pod.name != EXTRA}
    assert driver.outcome == "idle"
    return steps, {pod: node for pod, node in nodes.items() if node != EXTRA}


@pytest.mark.slow
@pytest.mark.parametrize("name", [*STEPPED_DEMOS, "ties.json", "ties.json@1.16", "production-cluster.json.gz"])
def test_a_harmless_edit_at_any_moment_changes_no_other_pod(name):
    start = load_state(name)
    for seed in sample_cases(range(1, 21), every=20):
        moments = random.Random(f"{name}{seed}")
        steps, expected = run_to_end(start, seed)
        for edit in EDITS:
            step = moments.randrange(steps)
            assert run_to_end(start, seed, edit, step)[1] == expected, (seed, edit.__name__, step)


@pytest.mark.sweep
@pytest.mark.parametrize("is_keyed", [True, False])
def test_only_keyed_draws_keep_the_other_pods(is_keyed):
    start = load_state("ties.json")
    start.change_settings(start.settings.switch_keyed_draws(on=is_keyed))
    _, expected = run_to_end(start, 1)
    assert [run_to_end(start, 1, edit)[1] == expected for edit in EDITS] == [is_keyed] * len(EDITS)
