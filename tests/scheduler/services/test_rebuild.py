"""The tables are what the log says, whatever happened, and can be made from it again."""

from typing import get_args

import pytest
from django.core.management import CommandError, call_command
from django.core.management.sql import emit_post_migrate_signal, emit_pre_migrate_signal
from django.db import migrations, models

from scheduler import store
from scheduler.engine.events import EventPayload
from scheduler.management import bootstrap
from scheduler.models import Cluster, Event, Node, Pod, QueueEntry
from scheduler.services import cluster_reset, cycle_step, objects_delete, take_step
from scheduler.services.writing.projection import differences, rebuild
from scheduler.services.writing.projection.rebuild import snapshot
from tests.scheduler.builders import a_cluster
from tests.scheduler.random_life import Life

pytestmark = pytest.mark.django_db(transaction=True)


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(4))
def test_tables_kept_step_by_step_equal_those_made_from_the_log(seed):
    cluster = a_cluster(nodes=3, pods=5, bound=2)
    life = Life(cluster.pk, seed)
    for _ in range(6):
        life.live(15)
        assert differences(cluster.pk) == []
    kinds = set(Event.objects.filter(cluster=cluster).values_list("kind", flat=True))
    assert kinds >= {"CycleFinished", "ObjectAdded", "ObjectUpdated", "ObjectDeleted", "PodMoved"}


@pytest.mark.slow
def test_random_lives_meet_every_kind_of_event():
    for seed in range(4):
        Life(a_cluster(nodes=3, pods=5, bound=2).pk, seed).live(90)
    kinds = set(Event.objects.values_list("kind", flat=True))
    only_in_mirrors = {"CoverageChanged", "GapObserved", "HistoryPruned", "NodeGroupsObserved"}
    assert kinds >= {one.__struct_config__.tag for one in get_args(EventPayload)} - {
        "PodNominated",
        "BindingAwaited",
        "StartAwaited",  # only after an import
        "TieWinnerChosen",
        "ReconcilesSkipped",  # only in large clusters; test_quiet_families.py rebuilds one
        *only_in_mirrors,
    }


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(4))
def test_a_cold_fold_equals_the_warm_one(seed):
    cluster = a_cluster(nodes=3, pods=5, bound=2)
    Life(cluster.pk, seed).live(60)
    with store.reading(cluster.pk) as warm:
        warm.validate()
        store.forget()
        with store.reading(cluster.pk) as cold:
            cold.validate()
            assert summary(cold) == summary(warm)


def summary(simulation):
    return {
        "seq": (simulation.seq, simulation.now_us, simulation.last_cycle, simulation.start_index),
        "pods": {key: (pod.node_name, pod.nominated_node_name) for key, pod in simulation.pods.items()},
        "queue": {queued.key: (queued.place, queued.entry) for queued in simulation.queue},
        "lanes": {
            name: [q.key for q in simulation.queue.list_queue(name)] for name in ("active", "backoff", "unschedulable")
        },
        "messages": simulation.messages,
        "nodes": [info.name for info in simulation.cluster],
    }


def test_rebuild_mends_tables_that_were_changed_behind_the_services():
    cluster = a_cluster(nodes=3, pods=4, bound=2)
    cycle_step(cluster.pk)
    before = snapshot(cluster.pk)
    Node._base_manager.filter(cluster=cluster, name="node-0").update(pod_count=77)
    Pod._base_manager.filter(cluster=cluster, name="web-3").delete()
    QueueEntry._base_manager.filter(cluster=cluster).update(attempts=9)
    assert len(differences(cluster.pk)) == 2 + QueueEntry.objects.filter(cluster=cluster).count()
    call_command("rebuild", cluster.name, verbosity=0)
    assert snapshot(cluster.pk) == before


def test_check_changes_nothing_and_fails_where_tables_differ(capsys):
    cluster = a_cluster()
    call_command("rebuild", cluster.name, "--check")
    Pod._base_manager.filter(cluster=cluster, name="web-1").update(status="Odd")
    with pytest.raises(CommandError, match="1 row differs from the log"):
        call_command("rebuild", cluster.name, "--check")
    assert "status is 'Odd', expected 'Pending'" in capsys.readouterr().out
    assert Pod.objects.get(cluster=cluster, name="web-1").status == "Odd"


def test_an_unknown_cluster_is_one_clear_line():
    with pytest.raises(CommandError, match='Cluster "nowhere" not found'):
        call_command("rebuild", "nowhere")


def test_a_reset_brings_the_tables_back():
    cluster = a_cluster(nodes=3, pods=4, bound=2)
    before, seq = snapshot(cluster.pk), cluster.seq
    cycle_step(cluster.pk)
    objects_delete(cluster.pk, [("Pod", "default", "run-0")])
    assert snapshot(cluster.pk) != before
    cluster_reset(cluster.pk, seq, actor="ada")
    assert snapshot(cluster.pk) == before
    assert cycle_step(cluster.pk).number == 2


def _check_and_repair(cluster):
    for _ in range(2):
        with pytest.raises(CommandError, match="from the log"):
            call_command("rebuild", cluster.name, "--check")
    call_command("rebuild", cluster.name)
    call_command("rebuild", cluster.name, "--check")


@pytest.mark.slow
@pytest.mark.parametrize("head", [{}, {"seq": 10_000}], ids=["behind", "ahead"])
def test_rebuild_repairs_a_head_that_was_overwritten(head):
    stale = a_cluster()
    take_step(stale.pk)
    before = Cluster.objects.values().get(), snapshot(stale.pk)
    vars(stale).update(head)
    models.Model.save(stale)
    _check_and_repair(stale)
    assert (Cluster.objects.values().get(), snapshot(stale.pk)) == before
    assert cycle_step(stale.pk).number == 2


@pytest.mark.slow
def test_rebuild_starts_the_log_of_a_cluster_without_one():
    cluster = Cluster(name="bare")
    cluster.insert_row()
    Pod._base_manager.bulk_create([Pod(cluster=cluster, namespace="default", name="web", manifest={})])
    _check_and_repair(cluster)
    Node.objects.create(cluster=cluster, name="a")
    Pod.objects.create(cluster=cluster, name="web")
    take_step(cluster.pk)
    assert Pod.objects.get().node_name == "a"


@pytest.mark.parametrize(("model", "zone"), [("node", "zone-0"), ("job", "")])
def test_migrate_fills_a_new_column_of_a_derived_table(model, zone):
    a_cluster(nodes=1)
    Node._base_manager.update(zone="")
    migration = migrations.Migration("next", "scheduler")
    migration.operations = [migrations.AddField(model, "zone", models.TextField())]
    emit_post_migrate_signal(0, False, "default", plan=[(migration, False)])
    assert Node.objects.get().zone == zone


@pytest.mark.slow
def test_the_next_start_finishes_the_rebuilds_of_an_interrupted_migrate(capsys):
    done = a_cluster(nodes=1, name="a")
    a_cluster(nodes=1, name="b")
    Node._base_manager.update(zone="")
    migration = migrations.Migration("next", "scheduler")
    migration.rebuilds_rows = True
    emit_pre_migrate_signal(0, False, "default", plan=[(migration, False)])
    rebuild(done.pk)
    assert (bootstrap.migrate(), bootstrap.migrate()) == (True, False)
    assert capsys.readouterr().err == "Rebuilding the rows of b.\n"
    assert set(Node.objects.values_list("zone", flat=True)) == {"zone-0"}


def test_a_migration_can_ask_for_a_rebuild_which_one_damaged_log_does_not_stop(caplog):
    damaged, sound = a_cluster(nodes=1, name="a"), a_cluster(nodes=1, name="b")
    Event._base_manager.filter(cluster=damaged, kind="ObjectAdded").update(payload={})
    Node._base_manager.update(zone="")
    migration = migrations.Migration("next", "scheduler")
    migration.rebuilds_rows = True
    emit_post_migrate_signal(0, False, "default", plan=[(migration, False)])
    assert Node.objects.get(cluster=sound).zone == "zone-0"
    assert "The rows of a are out of date" in caplog.text


def test_an_upgrade_rewrites_the_checkpoint_of_an_older_format():
    cluster = a_cluster(nodes=1, pods=1, bound=0)
    stored = list(cluster.checkpoints.values_list("seq", "format"))
    cluster.checkpoints.update(format=4, blob=b"old")
    Cluster.objects.update(awaits_rebuild=True)
    emit_post_migrate_signal(0, False, "default", plan=[])
    assert list(cluster.checkpoints.values_list("seq", "format")) == stored
    assert store.find_damaged_checkpoints(cluster.pk) == []
