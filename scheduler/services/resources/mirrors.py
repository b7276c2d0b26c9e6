"""Creates mirrors (read-only copies of live clusters) and records the status of the watchers that update them."""

from datetime import timedelta
from typing import Any

from django.db import transaction
from django.db.models import Q
from django.utils import timezone

from scheduler import store
from scheduler.engine.errors import Invalid, Refused
from scheduler.engine.simulation.codec import codec
from scheduler.manifests.live.kubeconfig import IN_CLUSTER
from scheduler.models import Checkpoint, Cluster
from scheduler.models.mirror import DEFAULT_MAX_BYTES, STALE_AFTER, Mirror
from scheduler.services.resources.clusters import cluster_create

MIN_RETENTION, MAX_RETENTION = timedelta(seconds=1), timedelta(days=3650)
MIN_SIZE_LIMIT, MAX_SIZE_LIMIT = 1 << 20, 1 << 50
WALL_CLOCK = 0
"""The `start_us` of a mirror: its clock counts from the Unix epoch, so pages show it as a time of day."""


class Displaced(Refused):
    """Raised when another watcher has taken over the mirror, or the mirror was deleted."""


def create_mirror(name: str, context: str, *, managed: bool = False, replace: bool = False, actor: str = "") -> Mirror:
    """Create an empty mirror, which its watcher fills. Raises `Invalid`, and `Refused` if the name is taken."""

    def add_mirror(cluster: Cluster, _: object) -> None:
        Mirror.objects.create(cluster=cluster, context=context, managed=managed, max_bytes=DEFAULT_MAX_BYTES)

    description = f"Mirror of {context}"[:200]
    cluster = cluster_create(
        name,
        description=description,
        start_us=WALL_CLOCK,
        is_empty=False,
        replace=replace,
        actor=actor,
        before_commit=add_mirror,
    )
    return Mirror.objects.get(cluster=cluster)


def check_retention(retention: timedelta) -> timedelta:
    """Return `retention` if it is an allowed period for keeping a mirror's history. Raises `Invalid` otherwise."""
    if not MIN_RETENTION <= retention <= MAX_RETENTION:
        raise Invalid(f"must be between 1 second and {MAX_RETENTION.days} days", "retention")
    return retention


def set_retention(cluster_id: int, retention: timedelta) -> None:
    """Set how long a mirror's history is kept. Raises `Invalid` if the period is out of range."""
    Mirror.objects.filter(pk=cluster_id).update(retention=check_retention(retention))


def check_size_limit(max_bytes: int | None) -> int | None:
    """Return `max_bytes` if it is an allowed limit on a mirror's history, or None. Raises `Invalid` otherwise."""
    if max_bytes is not None and not MIN_SIZE_LIMIT <= max_bytes <= MAX_SIZE_LIMIT:
        raise Invalid("must be between 1Mi and 1Pi", "max_bytes")
    return max_bytes


def set_size_limit(cluster_id: int, max_bytes: int | None) -> None:
    """Set how much of a mirror's history is kept; None is no limit. Raises `Invalid` if it is out of range."""
    Mirror.objects.filter(pk=cluster_id).update(max_bytes=check_size_limit(max_bytes))


def take_over(cluster_id: int, holder: str) -> None:
    """Make `holder` the only watcher that may write to the mirror. There is no lease, so a restart resumes at once."""
    Mirror.objects.filter(pk=cluster_id).update(holder=holder, heartbeat=timezone.now())


def save_progress(cluster_id: int, holder: str, /, **fields: Any) -> None:
    """Update the mirror's row and heartbeat. Raises `Displaced` if `holder` is no longer its watcher."""
    if not Mirror.objects.filter(pk=cluster_id, holder=holder).update(heartbeat=timezone.now(), **fields):
        raise Displaced("Another watcher has taken over this mirror.")


def report_error(cluster_id: int, holder: str, error: str) -> None:
    """Record why a watcher cannot start, unless another watcher is still updating the mirror."""
    is_idle = Q(holder__in=("", holder)) | Q(heartbeat__lt=timezone.now() - STALE_AFTER)
    Mirror.objects.filter(is_idle, pk=cluster_id).update(error=error)


def release(cluster_id: int, holder: str) -> None:
    Mirror.objects.filter(pk=cluster_id, holder=holder).update(holder="", error="")


def begin_history(cluster_id: int) -> None:
    """Start the mirror's timeline at its latest event, hiding the incomplete states from the initial listing."""
    with store.reading(cluster_id) as simulation:
        seq, blob = simulation.seq, codec.encode_checkpoint(simulation)
    with transaction.atomic():
        Cluster.objects.lock().only("pk").get(pk=cluster_id)
        store.checkpoint_save(cluster_id, seq, blob)
        Checkpoint.objects.filter(cluster_id=cluster_id, seq__lt=seq).delete()


def get_context(cluster_id: int) -> str:
    """Return the kubeconfig context that a cluster mirrors, or "" if it is no mirror or uses in-cluster credentials."""
    context = Mirror.objects.filter(pk=cluster_id).values_list("context", flat=True).first() or ""
    return "" if context == IN_CLUSTER else context
