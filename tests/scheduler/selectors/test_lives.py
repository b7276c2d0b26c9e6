"""The lives of pods agree with the queues and nodes at every event, however the log came about."""

from collections import Counter

import pytest
from django.db import transaction

from dashboard.pods.presenters.story import load_pod_life
from scheduler import services, store
from scheduler.engine.objects.nodes import is_down
from scheduler.models import Cluster
from scheduler.selectors import lives as selector
from scheduler.selectors.history import find_run
from scheduler.selectors.lives import reading_lives
from scheduler.services.imports import DEMOS
from tests.sampling import IS_FULL
from tests.scheduler.builders import a_pod
from tests.scheduler.random_life import Life
from tests.scheduler.services.test_rerun_properties import finish_run

pytestmark = [pytest.mark.django_db, pytest.mark.above_the_store]


def is_namesake(state, lives, key):
    """Return whether the pod has replaced the one that is in the open cycle."""
    return lives.list_lives(key, state.seq)[-1].stretches[0].seq > max(state.open_cycle.popped_seq, lives.first_seq)


def read_places(state, lives):
    places = {}
    for key, pod in state.pods.items():
        queued, node = state.queue.get(key), state.cluster.get("Node", "", pod.node_name)
        if pod.is_finished:
            continue
        if not pod.node_name:
            is_queued = state.queue.get_queued(key) or (queued and not is_namesake(state, lives, key))
            places[key] = queued.place.removeprefix("error_") if is_queued else "unqueued", pod.nominated_node_name
        elif pod.is_terminating:
            places[key] = "terminating", pod.node_name
        else:
            is_stranded = is_down(node) if node else lives.find_stretch(key, state.seq).place == "stranded"
            places[key] = "stranded" if is_stranded else "bound", pod.node_name
    return places


def check_event(lives, state, seq):
    expected = read_places(state, lives)
    stretches = {key: lives.find_stretch(key, seq) for key in lives.by_pod}
    places = {key: (at.place, at.node) for key, at in stretches.items() if at and at.place != "gone"}
    for key, (place, node) in places.items():
        if place == "in_flight" and state.open_cycle is None:  # a failed pod is requeued some events after its cycle
            assert expected[key][0] == "unqueued"
            expected[key] = place, node
    assert places == expected, seq
    counted = Counter()
    for family in lives.families.values():
        for (place, _), number in family.count_pods(seq).items():
            counted[place] += number * (place != "gone")
    shown = [key for key in expected if lives.list_lives(key, seq)[-1].owner in lives.families]
    assert +counted == Counter(expected[key][0] for key in shown)


def check_run(cluster, seq=None):
    cluster.refresh_from_db()
    run = find_run(cluster, seq or cluster.seq)
    with reading_lives(cluster, run.seq) as lives:
        assert lives.seq == run.ranges[-1].last
        state = store.borrow(cluster.pk, lives.first_seq)[1]
        for event in store.events_in(cluster.pk, store.clip_ranges(run.ranges, lives.first_seq)):
            state.seq = event.seq - 1
            state.apply(event)
            check_event(lives, state, event.seq)


@pytest.mark.sweep
@pytest.mark.parametrize("seed", range(40 if IS_FULL else 2))
def test_lives_agree_with_queues_and_nodes_at_every_event(seed):
    cluster = DEMOS["tour"]()
    life = Life(cluster.pk, seed)
    for _ in range(50):
        life.live(1)
        cluster.refresh_from_db()
        with reading_lives(cluster, cluster.seq) as lives, store.reading(cluster.pk) as state:
            check_event(lives, state, lives.seq)
    check_run(cluster)
    for reset_seq in store.read_resets(cluster.pk, cluster.seq):
        check_run(cluster, reset_seq - 1)


@pytest.mark.parametrize("name", DEMOS if IS_FULL else ["rollout"])
def test_lives_agree_with_a_demo(name):
    cluster = DEMOS[name]()
    finish_run(cluster)
    check_run(cluster)


def test_each_move_names_its_cause():
    cluster = DEMOS["tour"]()
    finish_run(cluster)
    cluster.refresh_from_db()
    with reading_lives(cluster, cluster.seq) as lives:
        report, preview = (lives.by_pod[f"shop/{name}"][0].stretches for name in ("report", "preview"))
    assert [stretch.cause for stretch in report if stretch.place == "backoff"] == [
        f"a scheduled pod was deleted (`shop/batch-{number}`)" for number in range(1, 5)
    ]
    assert [(stretch.place, stretch.cause, stretch.ending) for stretch in preview] == [
        ("bound", "", ""),
        ("terminating", "preempted by `shop/payments`", "preempted"),
        ("gone", "it stopped", "preempted"),
    ]


def test_a_long_run_is_folded_around_the_event(monkeypatch):
    monkeypatch.setattr(selector, "_PAGE_EVENTS", 20)
    cluster = DEMOS["tour"]()
    finish_run(cluster)
    cluster.refresh_from_db()
    for seq in range(store.find_creation_seq(cluster.pk), cluster.seq, 13):
        with store.reading(cluster.pk, seq) as state, reading_lives(cluster, seq) as lives:
            assert lives.first_seq <= seq <= lives.seq <= lives.first_seq + 40
            check_event(lives, state, seq)


def test_a_pod_that_was_deleted_before_the_folded_part_keeps_its_page(monkeypatch, admin_client, plain_static):
    monkeypatch.setattr(selector, "_PAGE_EVENTS", 20)
    cluster = DEMOS["tour"]()
    services.take_step(cluster.pk)
    pod = cluster.pod_set.exclude(node_name="").filter(owner="").first()
    services.objects_delete(cluster.pk, [pod.object_key], grace_period_seconds=0)
    story = load_pod_life(Cluster.objects.get(), pod.key)
    finish_run(cluster)
    assert load_pod_life(Cluster.objects.get(), pod.key).ending == story.ending != ""
    assert admin_client.get(f"/c/tour/pods/{pod.key}/").status_code == 200
    assert admin_client.get("/c/tour/pods/shop/never/").status_code == 404


def test_a_write_that_is_rolled_back_leaves_no_life():
    cluster = DEMOS["tour"]()
    check_run(cluster)
    with transaction.atomic():
        services.object_create(cluster.pk, a_pod("dropped"))
        check_run(cluster)
        transaction.set_rollback(True)
    services.object_create(cluster.pk, a_pod("kept"))
    check_run(cluster)
