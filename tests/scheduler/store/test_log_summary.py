"""A request that keeps a log's summary reads what it would read without it."""

import pytest
from django.db import transaction

from scheduler import services, store
from scheduler.models import Cluster, Event
from scheduler.models.mirror import Mirror
from tests.scheduler.builders import a_cluster

pytestmark = pytest.mark.django_db


@pytest.fixture
def cluster():
    return a_cluster(2, 3, 0)


def step(cluster):
    return services.take_step(cluster.pk)


def test_one_query_answers_the_usual_questions(cluster, django_assert_num_queries):
    head = step(cluster)
    with store.keep_summaries(), django_assert_num_queries(1):
        assert store.lineage(cluster.pk, head) == [(0, head)]
        assert store.last_reset(cluster.pk, 0, head) is None
        assert (store.pruned_seq(cluster.pk), store.find_creation_seq(cluster.pk)) == (0, cluster.seq)
        assert store.get_identity(cluster.pk) == (cluster.pk, cluster.created)


def test_later_events_and_undos_are_seen(cluster):
    with store.keep_summaries():
        assert store.identity_of(cluster.pk)[1] == cluster.seq
        stepped = step(cluster)
        assert store.lineage(cluster.pk, stepped) == [(0, stepped)]
        reset = services.cluster_reset(cluster.pk, cluster.seq).last_seq
        assert store.lineage(cluster.pk, reset) == [(0, cluster.seq), (reset, reset)]
        assert store.lineage(cluster.pk, stepped) == [(0, stepped)]
        assert store.last_reset(cluster.pk, 0, stepped) is None
        assert store.borrow(cluster.pk)[1].seq == reset


@pytest.mark.parametrize("is_read_during_write", [False, True])
def test_an_undo_that_is_rolled_back_is_forgotten(cluster, is_read_during_write):
    stepped = step(cluster)

    def read_and_fail():
        assert store.read_resets(cluster.pk, stepped + 1) == {stepped + 1: cluster.seq}
        raise ZeroDivisionError

    def undo():
        services.cluster_reset(cluster.pk, cluster.seq, also=read_and_fail if is_read_during_write else None)
        read_and_fail()

    with store.keep_summaries():
        with pytest.raises(ZeroDivisionError), transaction.atomic():
            undo()
        assert store.read_resets(cluster.pk, stepped + 1) == {}
        with pytest.raises(LookupError):
            store.borrow(cluster.pk, stepped + 1)


def test_a_mirror_may_be_pruned_at_any_time(cluster):
    Mirror.objects.create(cluster=cluster)
    with store.keep_summaries():
        assert store.pruned_seq(cluster.pk) == 0
        Event._base_manager.filter(cluster=cluster, seq=2).update(kind="HistoryPruned")
        assert store.pruned_seq(cluster.pk) == 2


def test_the_latest_state_of_a_deleted_cluster_is_not_found(cluster):
    with store.keep_summaries():
        store.get_identity(cluster.pk)
        services.cluster_delete(cluster.pk)
        with pytest.raises(Cluster.DoesNotExist):
            store.borrow(cluster.pk)
