"""States at any seq: exact, whatever was cached, and never changed under a reader."""

import threading

import pytest
from django.core.management import CommandError, call_command
from django.db import connection
from django.test.utils import CaptureQueriesContext

from scheduler import services, store
from scheduler.engine.commands import AdvanceClock, Schedule
from scheduler.engine.simulation.codec import codec
from scheduler.models import Checkpoint, Cluster, Event
from scheduler.services import cluster_delete, cluster_reset, execute, run_pause
from scheduler.services.running import runs
from scheduler.store import log, replay
from scheduler.store.pool import Pool
from scheduler.store.reader_slots import ReaderSlots
from tests.scheduler.builders import a_cluster

pytestmark = pytest.mark.django_db(transaction=True)


def bound(simulation) -> list[str]:
    return sorted(key for key, pod in simulation.pods.items() if pod.node_name)


@pytest.fixture
def cluster():
    """Two nodes; web-0…web-3 are placed by events 2k+1 and 2k+2 after the creation."""
    cluster = a_cluster(nodes=2, pods=4, bound=0)
    for _ in range(4):
        execute(cluster.pk, Schedule())
    return cluster


@pytest.mark.parametrize("warm", [True, False], ids=["warm", "cold"])
def test_every_past_state_is_what_it_was(cluster, warm):
    for count in (4, 1, 3, 0, 2):
        if not warm:
            store.forget()
        with store.reading(cluster.pk, cluster.seq + 2 * count) as simulation:
            assert simulation.seq == cluster.seq + 2 * count
            assert bound(simulation) == [f"default/web-{place}" for place in range(count)]


def test_a_seq_beyond_the_log_is_told(cluster):
    for seq in (0, cluster.seq + 9):
        with pytest.raises(LookupError, match=f"Event {seq} not found"):
            store.state_at(cluster.pk, seq)


def test_a_shared_state_is_never_advanced(cluster):
    then = store.state_at(cluster.pk, cluster.seq + 2)
    with store.reading(cluster.pk) as now:
        assert now is not then
    assert (then.seq, bound(then)) == (cluster.seq + 2, ["default/web-0"])
    assert store.state_at(cluster.pk, cluster.seq + 2) is then


def test_two_readers_never_hold_one_state(cluster):
    with store.reading(cluster.pk) as one, store.reading(cluster.pk) as other:
        assert one is not other
        assert one.seq == other.seq


def test_readers_wait_for_a_place_but_never_for_themselves():
    places, order = ReaderSlots(1), []

    def second():
        with places.hold(7):
            order.append("second")

    waiting = threading.Thread(target=second)
    with places.hold(7), places.hold(7), places.hold(8):
        waiting.start()
        waiting.join(0.05)
        order.append("first")
    waiting.join(5)
    assert order == ["first", "second"]


def test_a_state_given_back_is_lent_again(cluster):
    with store.reading(cluster.pk) as one:
        pass
    with store.reading(cluster.pk) as again:
        assert again is one


def test_a_reader_that_moves_its_state_spoils_nothing(cluster):
    with store.reading(cluster.pk) as simulation:
        simulation.handle(AdvanceClock(simulation.now_us + 1))
        moved = simulation.seq
    with store.reading(cluster.pk) as fresh:
        assert fresh.seq == moved - 1


def test_a_reader_that_takes_a_snapshot_spoils_nothing(cluster):
    with store.reading(cluster.pk) as simulation:
        assert simulation.cluster.snapshot() is not None
    with store.reading(cluster.pk) as fresh:
        assert fresh is not simulation


@pytest.mark.slow
def test_readers_in_many_threads_see_whole_states_while_somebody_writes():
    cluster = a_cluster(nodes=4, pods=30, bound=0)  # all pods fit: each cycle is two events and binds one
    seen, faults = [], []

    def read():
        try:
            for _ in range(15):
                with store.reading(cluster.pk) as simulation:
                    simulation.validate()
                    seen.append((simulation.seq - cluster.seq, len(bound(simulation))))
        except BaseException as fault:
            faults.append(fault)
        finally:
            connection.close()

    readers = [threading.Thread(target=read) for _ in range(6)]
    for reader in readers:
        reader.start()
    for _ in range(30):
        execute(cluster.pk, Schedule())
    for reader in readers:
        reader.join()
    assert faults == []
    assert all(events == 2 * count for events, count in seen)


def test_checkpoints_come_with_the_events(cluster, monkeypatch):
    assert Checkpoint.objects.filter(cluster=cluster).count() == 1
    monkeypatch.setattr(replay, "CHECKPOINT_EVERY", 3)
    extra = a_cluster(nodes=2, pods=4, bound=0)
    for _ in range(4):
        execute(extra.pk, Schedule())
    seqs = Checkpoint.objects.filter(cluster=extra).order_by("seq").values_list("seq", flat=True)
    assert list(seqs) == [extra.seq, extra.seq + 4, extra.seq + 8]


def test_a_run_that_pauses_leaves_a_checkpoint(cluster, monkeypatch):
    monkeypatch.setattr(runs, "PAUSE_CHECKPOINT", 8)
    run_pause(cluster.pk)
    assert Checkpoint.objects.filter(cluster=cluster).count() == 2
    run_pause(cluster.pk)
    assert Checkpoint.objects.filter(cluster=cluster).count() == 2


def test_a_cold_process_starts_from_the_nearest_checkpoint(cluster, monkeypatch):
    with store.reading(cluster.pk) as simulation:
        assert store.save_checkpoint_if_due(cluster.pk, simulation, every=1)
    store.forget()
    Event._base_manager.filter(cluster=cluster, seq__lte=cluster.seq + 7).delete()
    with store.reading(cluster.pk) as simulation:
        assert len(bound(simulation)) == 4


def test_a_checkpoint_of_an_older_format_is_passed_over(cluster):
    Checkpoint.objects.update(format=codec.CHECKPOINT_FORMAT + 1, blob=b"from another time")
    store.forget()
    with store.reading(cluster.pk) as simulation:
        assert len(bound(simulation)) == 4


def test_a_hole_in_the_log_is_told_not_folded_over(cluster):
    store.forget()
    Event._base_manager.filter(cluster=cluster, seq=cluster.seq + 3).delete()
    with pytest.raises(LookupError, match=f"no event {cluster.seq + 3}"):
        store.state_at(cluster.pk)


def test_states_after_a_reset_go_on_from_the_earlier_one(cluster):
    cluster_reset(cluster.pk, cluster.seq + 2)
    execute(cluster.pk, Schedule())
    for warm in (True, False):
        if not warm:
            store.forget()
        with store.reading(cluster.pk) as now:
            assert bound(now) == ["default/web-0", "default/web-1"]
        with store.reading(cluster.pk, cluster.seq + 8) as before:
            assert len(bound(before)) == 4
    assert [stretch.last for stretch in store.lineage(cluster.pk, now.seq)] == [cluster.seq + 2, now.seq]


def test_a_recreated_cluster_never_meets_the_old_ones_states(cluster):
    with store.reading(cluster.pk) as old:
        pass
    Cluster.objects.filter(pk=cluster.pk).update(created="2020-01-01T00:00Z")
    with store.reading(cluster.pk) as new:
        assert new is not old


def test_nothing_is_left_of_a_deleted_cluster(cluster):
    cluster_delete(cluster.pk)
    with pytest.raises(Cluster.DoesNotExist):
        store.state_at(cluster.pk)
    assert not Event.objects.exists()


class Weighed:
    def __init__(self, seq: int, weight: int) -> None:
        self.seq, self.weight = seq, weight


def test_the_pool_keeps_what_was_used_last_within_its_capacity():
    pool = Pool(10, lambda simulation: simulation.weight)
    for seq in (1, 2, 3, 4):
        pool.put((1, "x"), Weighed(seq, 4))
    assert len(pool) == 2
    assert pool.take((1, "x"), 3).seq == 3
    assert pool.take((1, "x"), 3) is None
    assert pool.take((1, "y"), 9) is None


def test_the_pool_keeps_two_states_of_one_seq_and_no_more():
    pool = Pool(100, lambda simulation: simulation.weight)
    for _ in range(3):
        pool.put((1, "x"), Weighed(7, 1))
    assert len(pool) == 2


def test_events_are_read_in_chunks_without_a_seam(cluster, monkeypatch):
    monkeypatch.setattr(log, "CHUNK", 3)
    assert [event.seq for event in store.events_between(cluster.pk, 1, 11)] == list(range(2, 12))


def test_the_newest_event_about_an_object_is_one_that_was_not_undone(cluster, monkeypatch):
    monkeypatch.setattr(log, "KEYS", 1)
    cluster_reset(cluster.pk, cluster.seq + 2)
    head = execute(cluster.pk, Schedule()).last_seq
    found = store.find_newest_per_object(
        cluster.pk, "CycleFinished", [f"Pod/default/web-{at}" for at in range(4)], head
    )
    assert {row.payload["pod"]: row.seq for row in found} == {"default/web-0": cluster.seq + 2, "default/web-1": head}


def test_a_number_beyond_the_database_finds_nothing(cluster):
    assert store.events_of_cycle(cluster.pk, 10**30, 10**30) == []


@pytest.mark.sweep
@pytest.mark.parametrize("damage", ["bit", "truncated", "empty", "other event"])
def test_damaged_checkpoints_are_skipped_and_rebuild_repairs_them(cluster, damage, plain_static, admin_client):
    store.checkpoint(cluster.pk, every=1)
    other = codec.encode_checkpoint(store.state_at(cluster.pk, cluster.seq + 2))
    for row in Checkpoint.objects.all():
        blob = bytes(row.blob)
        flipped = blob[:200] + bytes([blob[200] ^ 1]) + blob[201:]
        row.blob = {"bit": flipped, "truncated": blob[:-9], "empty": b"", "other event": other}[damage]
        row.save()
    store.forget()
    assert admin_client.get(cluster.get_absolute_url()).status_code == 200
    assert len(bound(store.state_at(cluster.pk))) == 4
    with pytest.raises(CommandError, match="2 rows differ"):
        call_command("rebuild", cluster.name, "--check")
    call_command("rebuild", cluster.name)
    assert store.find_damaged_checkpoints(cluster.pk) == []
    assert store.find_creation_seq(cluster.pk) == cluster.seq


@pytest.mark.slow
@pytest.mark.parametrize("redo", [False, True])
def test_earlier_undos_add_no_queries(cluster, redo):
    counts = []
    for number in range(15):
        with CaptureQueriesContext(connection) as queries:
            if redo and number:
                services.redo(cluster.pk)
            else:
                services.nodes_cordon(cluster.pk, ["node-0"], "")
            services.undo(cluster.pk)
        counts.append(len(queries))
    assert counts[-1] <= counts[4]


@pytest.mark.slow
def test_the_board_opens_after_more_undos_than_the_recursion_limit(cluster, plain_static, admin_client):
    head = cluster_reset(cluster.pk, cluster.seq + 2).last_seq
    reset = Event.objects.values("cluster_id", "kind", "version", "at_us", "payload").get(seq=head)
    Event._base_manager.bulk_create(
        Event(**reset | {"seq": seq + 1, "payload": reset["payload"] | {"to_seq": seq}})
        for seq in range(head, head + 1200)
    )
    Cluster._base_manager.update(seq=head + 1200)
    store.forget()
    assert bound(store.state_at(cluster.pk)) == ["default/web-0"]
    assert admin_client.get(cluster.get_absolute_url()).status_code == 200
