"""A writer that waits for a cluster holds none of its other rows, so that two writers cannot deadlock."""

import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

import pytest
from django.db import connection, transaction

from scheduler import services, store
from scheduler.models import Checkpoint, Cluster, CounterOffset, Event, Node, Pod
from scheduler.models.what_if import WhatIfJob, WhatIfTask
from scheduler.services.edits.redo import redo
from scheduler.services.edits.reruns import edit_at
from scheduler.services.resources.mirrors import begin_history
from scheduler.services.writing.projection import rebuild
from tests.scheduler.builders import a_cluster

pytestmark = [
    pytest.mark.django_db(transaction=True),
    pytest.mark.skipif(connection.vendor != "postgresql", reason="SQLite has only one lock"),
]
WRITES = {
    "undo": lambda cluster: services.undo(cluster.pk),
    "redo": lambda cluster: redo(cluster.pk),
    "step": lambda cluster: services.take_step(cluster.pk),
    "edit in the past": lambda cluster: edit_past(cluster),
    "rebuild": lambda cluster: rebuild(cluster.pk),
    "begin a mirror's history": lambda cluster: begin_history(cluster.pk),
    "delete an instance": lambda cluster: cluster.delete(),
    "delete a queryset": lambda cluster: Cluster.objects.filter(name="test").delete(),
    "replace": lambda cluster: services.cluster_create("test", [], replace=True),
}


@pytest.fixture
def cluster():
    cluster = a_cluster(nodes=2, pods=3, bound=0, name="test")
    for _ in range(2):
        services.take_step(cluster.pk)
    services.undo(cluster.pk)
    return cluster


def edit_past(cluster):
    head, start = store.identity_of(cluster.pk)[1], store.find_creation_seq(cluster.pk)
    edit_at(cluster.pk, start, head, lambda: services.nodes_cordon(cluster.pk, ["node-0"]))


@contextmanager
def hold_while_waiting(rows, action):
    """Lock the rows, and enter the block once `action` waits for them in another thread. It must succeed afterwards."""

    def work():
        try:
            action()
        finally:
            connection.close()

    with ThreadPoolExecutor(1) as thread, transaction.atomic(), connection.cursor() as cursor:
        list(rows)
        future = thread.submit(work)
        while not cursor.execute(
            "SELECT 1 FROM pg_locks WHERE pg_backend_pid() = ANY(pg_blocking_pids(pid))"
        ).fetchone():
            assert not future.done(), future.exception()
            time.sleep(0.005)
        yield
    future.result()


@pytest.mark.parametrize("write", WRITES.values(), ids=WRITES)
def test_a_writer_locks_the_cluster_first(cluster, write):
    with hold_while_waiting(Cluster.objects.select_for_update(), lambda: write(cluster)):
        for model in (CounterOffset, Checkpoint, Event, Node, Pod):
            assert list(model.objects.select_for_update(nowait=True))


def test_a_deletion_waits_for_a_job_before_it_deletes_the_tasks(cluster):
    job = WhatIfJob.objects.create(cluster=cluster, seq=1, question={})
    WhatIfTask.objects.create(job=job, target=[], heard=job.created)
    with hold_while_waiting(WhatIfJob.objects.select_for_update(), cluster.delete):
        assert list(WhatIfTask.objects.select_for_update(nowait=True))
        for title in "ab":  # a second update checks the foreign key again
            WhatIfJob.objects.update(title=title)


@pytest.mark.parametrize("write", [lambda cluster: Node.objects.update(max_pods=7), Cluster.delete])
def test_a_branch_commits_while_a_writer_of_its_parent_waits_for_it(cluster, write):
    branch = services.cluster_branch(cluster.pk)
    with hold_while_waiting(Cluster.objects.filter(pk=branch.pk).select_for_update(), lambda: write(cluster)):
        edit_past(branch)
