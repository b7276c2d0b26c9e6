"""After an upgrade, all checkpoints have the current format, so that no move into the past replays the whole log."""

from importlib import import_module
from unittest.mock import patch

import pytest
from django.apps import apps
from django.core.management import call_command
from django.core.management.sql import emit_post_migrate_signal

from scheduler import services, store
from scheduler.engine.simulation.codec import codec
from scheduler.engine.simulation.simulation import Simulation
from scheduler.models import Checkpoint, Event
from scheduler.services.loading.retention import prune_history
from scheduler.store.replay import upgrade_checkpoints
from tests.scheduler.builders import a_cluster
from tests.scheduler.mirror.feed import Feed

pytestmark = pytest.mark.django_db


def save_checkpoint(cluster_id):
    state = store.state_at(cluster_id)
    store.checkpoint_save(cluster_id, state.seq, codec.encode_checkpoint(state))
    return state.seq


def step_with_checkpoints(cluster, steps=3):
    return [services.take_step(cluster.pk) and save_checkpoint(cluster.pk) for _ in range(steps)]


def outdate_checkpoints(**which):
    Checkpoint.objects.filter(**which).update(format=18, blob=b"old")
    store.forget()


def read_checkpoints():
    """Return the format and the state of each."""
    rows = Checkpoint.objects.order_by("cluster", "seq")
    return [(row.seq, row.format, describe_state(codec.decode_checkpoint(bytes(row.blob)))) for row in rows]


def describe_state(state):
    return state.seq, state.now_us, state.last_cycle, dict(state.pods), [queued.key for queued in state.queue]


def count_replayed_events(function, *arguments):
    store.forget()
    with patch.object(Simulation, "apply", autospec=True, side_effect=Simulation.apply) as applied:
        function(*arguments)
    return applied.call_count


def test_migrate_upgrades_the_checkpoints_between_the_first_and_the_last_and_spares_other_clusters(capsys):
    cluster = a_cluster(nodes=1, pods=3, bound=0, name="old")
    seqs = step_with_checkpoints(cluster)
    a_cluster(nodes=1, name="new")
    stored = read_checkpoints()
    outdate_checkpoints(cluster=cluster, seq__in=seqs[:-1])
    import_module("scheduler.migrations.0049_outdated_checkpoints")._mark_clusters(apps, None)
    emit_post_migrate_signal(0, False, "default", plan=[])
    assert capsys.readouterr().err == "Rebuilding the rows of old.\n"
    assert read_checkpoints() == stored
    assert count_replayed_events(store.state_at, cluster.pk, seqs[1] + 1) == 1


def test_an_upgrade_replays_each_event_once():
    cluster = a_cluster(nodes=1, pods=3, bound=0)
    seqs = step_with_checkpoints(cluster)
    outdate_checkpoints()
    assert count_replayed_events(upgrade_checkpoints, cluster.pk) == seqs[-1]
    assert count_replayed_events(upgrade_checkpoints, cluster.pk) == 0


def test_rebuild_upgrades_the_checkpoints_of_a_pruned_mirror(capsys):
    feed = Feed()
    feed.schedule("first", "big")
    assert prune_history(feed.pk, feed.at * 10**6)
    for name in ("second", "third"):
        feed.schedule(name, "mid")
        save_checkpoint(feed.pk)
    stored = read_checkpoints()
    outdate_checkpoints()
    call_command("rebuild", "prod")
    assert capsys.readouterr().out.startswith("Upgraded 3 checkpoints.\n")
    assert read_checkpoints() == stored


def test_a_damaged_event_that_was_undone_outdates_only_the_checkpoint_after_it(caplog):
    cluster = a_cluster(nodes=1, pods=3, bound=0)
    kept, undone = step_with_checkpoints(cluster, 2)
    services.cluster_reset(cluster.pk, kept)
    step_with_checkpoints(cluster, 1)
    Event._base_manager.filter(seq=undone).update(payload={})
    outdate_checkpoints()
    assert upgrade_checkpoints(cluster.pk) == 3
    assert list(Checkpoint.objects.filter(format=18).values_list("seq", flat=True)) == [undone]
    assert f"checkpoint {undone} cannot be upgraded" in caplog.text
