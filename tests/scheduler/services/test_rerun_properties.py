"""A harmless edit at a random moment of the past repeats the old run, with all its later edits."""

import random
from contextlib import suppress
from functools import partial
from pathlib import Path

import pytest

from scheduler import services, store
from scheduler.analysis.settling import Failures
from scheduler.engine.errors import Invalid, Refused
from scheduler.engine.events import CycleFinished
from scheduler.engine.objects import key_of, merge_patch
from scheduler.engine.objects.kinds import identify
from scheduler.engine.simulation import until
from scheduler.engine.simulation.fork import fork_for_run
from scheduler.manifests.export import cluster_objects
from scheduler.manifests.sources import Source
from scheduler.models import Cluster
from scheduler.models.edit import Edit
from scheduler.runner.pace import Pace
from scheduler.runner.slices import StopConditions, run_slice
from scheduler.services.commit import write
from scheduler.services.draws import use_keyed_draws
from scheduler.services.imports import DEMOS, cluster_import
from scheduler.services.objects import save_objects
from scheduler.services.pods import pods_clone, pods_requeue
from scheduler.services.projection import differences
from scheduler.services.projection.rebuild import history
from scheduler.services.reruns import edit_at, list_skipped_edits, plan_later_edits
from scheduler.services.steps import load_snapshot_facts
from scheduler.services.workloads import workloads_scale
from tests.sampling import IS_FULL
from tests.scheduler.builders import a_node, a_pod

pytestmark = [pytest.mark.django_db, pytest.mark.above_the_store]
PRODUCTION = Path(__file__).parents[2] / "data" / "production-cluster.json.gz"
QUICK = [("tour", 2), ("tour", 1), ("classic", 1), ("rollout", 0)]
FULL = [*((name, seed) for name in DEMOS for seed in range(6)), ("production", 0), ("production", 1)]
UNREAD = "unread"


def create_cluster(name):
    if name in DEMOS:
        return DEMOS[name]()
    cluster_import(name, [Source(PRODUCTION.name, PRODUCTION)])
    return Cluster.objects.get(name=name)


def read_head(cluster):
    return store.identity_of(cluster.pk)[1]


def run_to_end(cluster, state):
    stop = StopConditions(until.parse("done", state), partial(load_snapshot_facts, cluster.pk))
    return run_slice(state, Pace(0, state.now_us), Failures(), 3600, stop)


def finish_run(cluster):
    return write(cluster.pk, partial(run_to_end, cluster), is_step=True).events


def copy_state(cluster, seq):
    return fork_for_run(store.borrow(cluster.pk, seq)[1])


def list_decisions(events):
    cycles = [(event.at_us, event.happening) for event in events if isinstance(event.happening, CycleFinished)]
    return [(at_us, cycle.pod, cycle.decision["outcome"], cycle.decision.get("node")) for at_us, cycle in cycles]


def read_run(cluster):
    objects = {key_of(manifest["kind"], manifest): manifest for manifest in cluster_objects(cluster)}
    for key, manifest in objects.items():
        objects[key] = merge_patch(manifest, {"metadata": {"annotations": {UNREAD: None}, "resourceVersion": None}})
    return list_decisions(history(cluster.pk, read_head(cluster))), objects


def patch(cluster, key, fields):
    return services.objects_change(cluster.pk, [key], lambda manifest: merge_patch(manifest, fields))


def make_random_edit(cluster, rng):
    state, pk = store.state_at(cluster.pk), cluster.pk
    name, node = f"extra-{state.seq}", rng.choice(list(state.objects("Node"))[1:] or list(state.objects("Node"))).name
    taint = {"key": name, "effect": rng.choice(["NoSchedule", "NoExecute"])}
    edits = [
        lambda: services.object_create(pk, a_node(name)),
        lambda: save_objects(pk, [a_pod(f"{name}-b"), a_pod(f"{name}-a")], {}),
        lambda: services.nodes_cordon(pk, [node]),
        lambda: services.nodes_drain(pk, [node], ignore_budgets=rng.random() < 0.5, graceful=rng.random() < 0.5),
        lambda: services.node_delete(pk, node),
        lambda: patch(cluster, ("Node", "", node), {"spec": {"taints": [taint]}}),
        lambda: patch(cluster, ("Node", "", node), {"status": {"conditions": [{"type": "Ready", "status": "False"}]}}),
    ]
    if bound := [pod for pod in state.pods.values() if pod.node_name]:
        pod = rng.choice(bound)
        edits += [
            lambda: services.objects_delete(pk, [identify("Pod", pod)], grace_period_seconds=rng.choice([-1, 0, 3])),
            lambda: pods_requeue(pk, [pod.key]),
            lambda: pods_clone(pk, [pod.key], 2),
            lambda: patch(cluster, identify("Pod", pod), {"metadata": {"labels": {name: "x"}}}),
        ]
    if keys := [identify(kind, owner) for kind in ("Deployment", "UnitedDeployment") for owner in state.objects(kind)]:
        edits += [lambda: workloads_scale(pk, [rng.choice(keys)], rng.randrange(1, 8))] * 2
    with suppress(Invalid, Refused):
        rng.choice(edits)()


@pytest.mark.sweep
@pytest.mark.parametrize(("name", "seed"), FULL if IS_FULL else QUICK)
def test_a_harmless_edit_in_the_past_repeats_the_run_and_undo_returns_to_it(name, seed):
    cluster, rng = create_cluster(name), random.Random(f"{name} {seed}")
    use_keyed_draws(cluster.pk, "")
    start = read_head(cluster)
    for _ in range(7):
        for _ in range(rng.randrange(4)):
            services.take_step(cluster.pk, by_phase=bool(seed % 2))
        make_random_edit(cluster, rng)
    last_edited = read_head(cluster)
    finish_run(cluster)
    old_run = read_run(cluster)
    kind = "Namespace" if name == "classic" else "Node"  # in 1.16, any update of a node recounts its images
    moments = [rng.randrange(start, last_edited)]

    for number in range(3):
        head, seq = read_head(cluster), rng.choice(moments)
        key = identify(kind, next(iter(store.state_at(cluster.pk, seq).objects(kind))))
        annotate = partial(patch, cluster, key, {"metadata": {"annotations": {UNREAD: str(number)}}})
        edit = Edit.objects.get(cluster=cluster, first_seq=edit_at(cluster.pk, seq, head, annotate).first_seq)
        forecast = run_to_end(cluster, copy_state(cluster, edit.end_seq))
        without = copy_state(cluster, edit.first_seq - 1)
        anyway = plan_later_edits(edit, without) + run_to_end(cluster, without)
        events = finish_run(cluster)

        assert [text for text in list_skipped_edits(edit, events) if UNREAD not in text] == []
        assert list_decisions(forecast) == list_decisions(events)
        assert list_decisions(anyway) == list_decisions(events)
        assert read_run(cluster) == old_run
        assert differences(cluster.pk) == []
        store.state_at(cluster.pk).validate()
        moments = [start, rng.randint(edit.first_seq, (edit.end_seq + read_head(cluster)) // 2)]

    if events:
        services.cluster_reset(cluster.pk, edit.end_seq)
    services.undo(cluster.pk)
    assert store.lineage(cluster.pk, read_head(cluster))[-2].last == head
    assert read_run(cluster) == old_run
    assert differences(cluster.pk) == []


@pytest.mark.parametrize(("name", "seed"), FULL if IS_FULL else QUICK[1:2])
def test_after_any_edits_in_the_past_a_copy_plays_and_skips_the_later_ones_as_run_does(name, seed):
    cluster, rng = create_cluster(name), random.Random(f"{name} {seed}")
    start = read_head(cluster)
    for _ in range(5):
        for _ in range(rng.randrange(5)):
            services.take_step(cluster.pk, by_phase=bool(seed % 2))
        make_random_edit(cluster, rng)
        head = read_head(cluster)
        edit_at(cluster.pk, rng.randint(start, head), head, partial(make_random_edit, cluster, rng))
    forecast, events = run_to_end(cluster, copy_state(cluster, None)), finish_run(cluster)
    edit = cluster.edits.last()
    assert list_decisions(forecast) == list_decisions(events)
    assert list_skipped_edits(edit, forecast) == list_skipped_edits(edit, events)
    assert not store.state_at(cluster.pk).agenda.edits
    assert differences(cluster.pk) == []
    store.state_at(cluster.pk).validate()
