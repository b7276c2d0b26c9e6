"""A state that is copied from a cached one equals the state that is replayed from the log."""

import random

import msgspec
import pytest
from django.db import transaction

from scheduler import services, store
from scheduler.engine.commands import Schedule
from scheduler.engine.simulation.codec.state import build_checkpoint
from scheduler.services.edits.reruns import edit_at
from scheduler.store import bases, replay
from scheduler.store.cache import LRUCache
from tests.sampling import IS_FULL
from tests.scheduler.builders import a_cluster, a_node
from tests.scheduler.playing import FULL, create_cluster, make_random_edit, patch, read_head

pytestmark = [pytest.mark.django_db, pytest.mark.above_the_store]


@pytest.fixture
def cache(monkeypatch):
    monkeypatch.setattr(bases, "_GAPS", (1, 4, 16))
    return bases.Bases(100_000)


def load(cache, cluster, seq=None):
    identity, head = store.identity_of(cluster.pk)
    return cache.load(identity, seq or head)


def describe(state):
    checkpoint = build_checkpoint(state)
    fields = msgspec.structs.asdict(checkpoint)
    fields |= msgspec.structs.asdict(fields.pop("cluster"))
    if fields["changed"] is None:  # all rows
        fields["changed"] = list(range(len(fields["rows"])))
    return msgspec.msgpack.decode(msgspec.msgpack.encode(fields))


def check_state(cache, cluster, seq):
    cached, replayed = load(cache, cluster, seq), replay.load(cluster.pk, seq)
    assert describe(cached) == describe(replayed), seq
    for _ in range(2):  # which must leave the base as it is
        if replayed.can_schedule:
            assert cached.handle(Schedule()) == replayed.handle(Schedule()), seq
    assert describe(cached) == describe(replayed), seq


@pytest.mark.slow
@pytest.mark.parametrize(("name", "seed"), FULL if IS_FULL else [("tour", 1), ("classic", 0), ("rollout", 2)])
def test_cached_states_equal_replayed_ones_through_edits_undo_and_edits_in_the_past(cache, name, seed):
    cluster, rng = create_cluster(name), random.Random(f"{name} {seed}")
    moments = [read_head(cluster)]
    for turn in range(12 if IS_FULL else 6):
        make_random_edit(cluster, rng)
        for _ in range(rng.randrange(4)):
            services.take_step(cluster.pk, by_phase=bool(seed % 2))
            moments.append(read_head(cluster))
        if turn % 4 == 2:
            edit_at(cluster.pk, rng.choice(moments), read_head(cluster), lambda: make_random_edit(cluster, rng))
        elif turn % 4 == 3 and read_head(cluster) > moments[0]:
            services.cluster_reset(cluster.pk, rng.choice([seq for seq in moments if seq < read_head(cluster)]))
        moments.append(read_head(cluster))
        for seq in (moments[-1], *rng.sample(moments, 2)):
            check_state(cache, cluster, seq)


def test_a_copy_leaves_the_node_order_open_and_shares_no_taints(cache):
    tour = create_cluster("tour")
    start = read_head(tour)
    check_state(cache, tour, start)
    change = {"metadata": {"labels": {"topology.kubernetes.io/zone": "new"}}}
    patch(tour, ("Node", "", "node-a1"), change | {"spec": {"taints": [{"key": "late", "effect": "NoSchedule"}]}})
    check_state(cache, tour, read_head(tour))
    assert "late" not in str(load(cache, tour, start).cluster.snapshot().columns.taint_sets.values)


def test_going_back_decodes_no_checkpoint_again(monkeypatch):
    tour = create_cluster("tour")
    moments = [read_head(tour), *(services.take_step(tour.pk) for _ in range(3))]
    store.forget()
    store.borrow(tour.pk)
    monkeypatch.delattr(replay, "load_checkpoint")
    assert [store.borrow(tour.pk, seq)[1].last_cycle for seq in reversed(moments)] == [3, 2, 1, 0]


def test_a_state_of_a_write_that_was_rolled_back_is_not_reused(cache):
    tour = create_cluster("tour")
    for name in ("dropped", "kept"):
        with transaction.atomic():
            services.objects_apply(tour.pk, [a_node(f"{name}-{number}") for number in range(5)])
            check_state(cache, tour, read_head(tour))
            transaction.set_rollback(name == "dropped")


@pytest.mark.slow
def test_the_cache_keeps_to_its_capacity(cache):
    small = bases.Bases(1_100)
    for number in range(8):
        cluster = a_cluster(nodes=10, pods=5, bound=0, name=f"c{number}")
        load(small, cluster)
        load(cache, cluster)
    assert 0 < small.measure() <= 1_100 < cache.measure()


def test_small_clusters_do_not_evict_each_others_bases(cache, monkeypatch):
    monkeypatch.setattr(bases, "_MAX_BASES", 2)
    clusters = [a_cluster(nodes=1, pods=0, bound=0, name=f"c{number}") for number in range(3)]
    for cluster in clusters:
        load(cache, cluster)
    monkeypatch.delattr(replay, "load_checkpoint")
    assert [load(cache, cluster).name for cluster in clusters] == ["c0", "c1", "c2"]


@pytest.mark.parametrize(("objects", "kept"), [(0, 64), (150, 32), (10**6, 2)])
def test_a_cache_keeps_more_values_if_they_are_small(objects, kept):
    values = LRUCache(2, lambda value: objects)
    for key in [*range(100), *range(100)]:
        values.put(key, "value")
        values.put(key, "again")
    assert [key for key in range(100) if values.get(key)] == list(range(100 - kept, 100))
