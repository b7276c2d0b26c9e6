"""Keeps the objects that clients write without end, and that no simulation reads, in bounded room.

An object exists while its last write is among the latest `IN_EFFECT` of its kind. As many earlier writes are kept, so
that a reader can go on from where it was.
"""

from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial

from django.db import transaction
from django.db.models import QuerySet

from scheduler.engine.objects import ObjectKey
from scheduler.engine.objects.base import Manifest
from scheduler.models import Cluster
from scheduler.models.unlogged import UnloggedWrite
from scheduler.services.commit import check_writable
from scheduler.services.notifications import send

IN_EFFECT = 1_000


def select_writes(cluster_id: int, kind: str) -> QuerySet[UnloggedWrite]:
    return UnloggedWrite.objects.filter(cluster_id=cluster_id, kind=kind).order_by("number")


@contextmanager
def lock_cluster(cluster_id: int) -> Iterator[int]:
    """Keep all other writers out, and yield the log's latest event. Raises `ReadOnly`, `Cluster.DoesNotExist`."""
    check_writable(cluster_id)
    with transaction.atomic():
        yield Cluster.objects.lock().values_list("seq", flat=True).get(pk=cluster_id)


def append_write(cluster_id: int, seq: int, key: ObjectKey, manifest: Manifest | None) -> UnloggedWrite:
    """Store an object, or with None its deletion. Call this within `lock_cluster`, with the event that it yields."""
    (kind, namespace, name), writes = key, select_writes(cluster_id, key[0])
    number = (writes.values_list("number", flat=True).last() or 0) + 1
    writes.filter(number__lte=number - 2 * IN_EFFECT).delete()
    transaction.on_commit(partial(send, cluster_id, {"type": "unlogged"}))
    return UnloggedWrite.objects.create(
        cluster_id=cluster_id, kind=kind, number=number, seq=seq, namespace=namespace, name=name, manifest=manifest
    )
