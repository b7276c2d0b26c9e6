"""What a process keeps of a log is what the database would answer."""

import pytest
from django.db import transaction

from scheduler import services, store
from scheduler.store import recalled
from tests.scheduler.builders import a_cluster

pytestmark = pytest.mark.django_db(transaction=True)


def read(cluster_id, last):
    return (
        list(store.events_between(cluster_id, last - 2, last)),
        store.read_times(cluster_id, [1, last]),
        store.newest_of_kind(cluster_id, "ObjectUpdated", 0, last),
    )


@store.keep_summaries()
def recall(cluster_id, last):
    store.get_identity(cluster_id)
    return read(cluster_id, last)


def test_a_second_request_reads_only_the_summary(django_assert_num_queries):
    cluster = a_cluster(2, 0, 0)
    last = services.nodes_cordon(cluster.pk, ["node-0"]).last_seq
    expected = read(cluster.pk, last)
    assert recall(cluster.pk, last) == expected
    with django_assert_num_queries(1):
        assert recall(cluster.pk, last) == expected


def test_nothing_is_kept_of_events_that_are_rolled_back_or_yet_to_come():
    cluster = a_cluster(2, 0, 0)
    with store.keep_summaries():
        head = store.identity_of(cluster.pk)[1]
        assert store.newest_of_kind(cluster.pk, "ObjectUpdated", 0, head + 1) == []
    with transaction.atomic():
        last = services.nodes_cordon(cluster.pk, ["node-0"]).last_seq
        withdrawn = recall(cluster.pk, last)
        transaction.set_rollback(True)
    assert services.nodes_cordon(cluster.pk, ["node-1"]).last_seq == last == head + 1
    assert recall(cluster.pk, last) == read(cluster.pk, last) != withdrawn


def test_a_full_memory_starts_again(monkeypatch):
    cluster = a_cluster(2, 0, 0)
    monkeypatch.setattr(recalled, "_MAX_LETTERS", 0)
    assert recall(cluster.pk, cluster.seq) == read(cluster.pk, cluster.seq)
    assert not recalled._memory.logs
