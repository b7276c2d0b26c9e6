"""Creating mirrors, and the bookkeeping of their watchers."""

from datetime import timedelta
from typing import Any

from django.db import transaction
from django.db.models import Q
from django.utils import timezone

from scheduler import store
from scheduler.engine.errors import Invalid, Refused
from scheduler.engine.simulation.codec import codec
from scheduler.models import Checkpoint, Cluster
from scheduler.models.mirror import STALE_AFTER, Mirror
from scheduler.services.clusters import cluster_create

MIN_RETENTION, MAX_RETENTION = timedelta(seconds=1), timedelta(days=3650)
WALL_CLOCK = 0
"""The `start_us` of a mirror: its clock counts from the Unix epoch, so pages show it as a time of day."""


class Displaced(Refused):
    """Another watcher has taken the mirror over, or it was deleted."""


def create_mirror(name: str, context: str, *, managed: bool = False, replace: bool = False, actor: str = "") -> Mirror:
    """Create an empty mirror, which its watcher fills. Raises `Invalid`, and `Refused` if the name is taken."""

    def add_mirror(cluster: Cluster, _: object) -> None:
        Mirror.objects.create(cluster=cluster, context=context, managed=managed)

    description = f"Mirror of {context}"[:200]
    cluster = cluster_create(
        name, description=description, start_us=WALL_CLOCK, replace=replace, actor=actor, before_commit=add_mirror
    )
    return Mirror.objects.get(cluster=cluster)


def check_retention(retention: timedelta) -> timedelta:
    """Raises `Invalid`."""
    if not MIN_RETENTION <= retention <= MAX_RETENTION:
        raise Invalid(f"must be between 1 second and {MAX_RETENTION.days} days", "retention")
    return retention


def set_retention(cluster_id: int, retention: timedelta) -> None:
    """Raises `Invalid`."""
    Mirror.objects.filter(pk=cluster_id).update(retention=check_retention(retention))


def take_over(cluster_id: int, holder: str) -> None:
    """From now on only this watcher may write. There is no lease to wait for, so a restart resumes at once."""
    Mirror.objects.filter(pk=cluster_id).update(holder=holder, heartbeat=timezone.now())


def save_progress(cluster_id: int, holder: str, /, **fields: Any) -> None:
    """Update the mirror's row and its heartbeat. Raises `Displaced`."""
    if not Mirror.objects.filter(pk=cluster_id, holder=holder).update(heartbeat=timezone.now(), **fields):
        raise Displaced("Another watcher has taken over this mirror.")


def report_error(cluster_id: int, holder: str, error: str) -> None:
    """Record why a watcher cannot start, unless another one keeps the mirror current."""
    is_idle = Q(holder__in=("", holder)) | Q(heartbeat__lt=timezone.now() - STALE_AFTER)
    Mirror.objects.filter(is_idle, pk=cluster_id).update(error=error)


def release(cluster_id: int, holder: str) -> None:
    Mirror.objects.filter(pk=cluster_id, holder=holder).update(holder="", error="")


def begin_history(cluster_id: int) -> None:
    """Make the latest event the first one of the timeline: the states during the first list never existed."""
    with store.reading(cluster_id) as simulation:
        seq, blob = simulation.seq, codec.encode_checkpoint(simulation)
    with transaction.atomic():
        store.checkpoint_save(cluster_id, seq, blob)
        Checkpoint.objects.filter(cluster_id=cluster_id, seq__lt=seq).delete()
