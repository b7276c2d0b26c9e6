"""Find a UnitedDeployment's reconciles in the event log, so that a page can step through them."""

from dataclasses import dataclass

from django.db.models import QuerySet

from scheduler.engine.objects import ObjectKey
from scheduler.engine.objects.base import Manifest
from scheduler.models import Cluster, Event
from scheduler.selectors.cycles import build_lineage_filter


@dataclass(frozen=True)
class ReconcilePosition:
    """The position of the displayed event among a UnitedDeployment's reconciles."""

    number: int  # equals `count` if the event is itself a past reconcile, and is 0 otherwise
    count: int  # of the reconciles up to the event
    earlier: int | None  # the seq of the previous reconcile
    later: int | None  # the seq of the next one
    head: int  # the seq of the latest event


def locate_reconcile(cluster: Cluster, key: ObjectKey, head: int) -> ReconcilePosition:
    """Locate the displayed event, `cluster.seq`, among the reconciles of object `key`. `head` is the latest event."""
    reconciles = query_reconciles(cluster.pk, key)
    before = reconciles.filter(build_lineage_filter(cluster.pk, cluster.seq))
    count = before.count()
    is_one = hasattr(cluster, "at") and reconciles.filter(seq=cluster.seq).exists()
    after = reconciles.filter(build_lineage_filter(cluster.pk, head), seq__gt=cluster.seq)
    return ReconcilePosition(
        number=count if is_one else 0,
        count=count,
        earlier=before.filter(seq__lt=cluster.seq).order_by("-seq").values_list("seq", flat=True).first(),
        later=after.order_by("seq").values_list("seq", flat=True).first() if head > cluster.seq else None,
        head=head,
    )


def count_reconciles(cluster_id: int, key: ObjectKey, seq: int) -> int:
    """Count the object's reconciles up to event `seq`, without undone ones."""
    return query_reconciles(cluster_id, key).filter(build_lineage_filter(cluster_id, seq)).count()


def query_reconciles(cluster_id: int, key: ObjectKey) -> QuerySet[Event]:
    """Return all the object's Reconciled events, including undone ones."""
    return Event.objects.filter(cluster_id=cluster_id, object_key="/".join(key), kind="Reconciled")


def load_written_manifest(cluster: Cluster, key: ObjectKey) -> Manifest:
    """Return an object's unmasked manifest as it was last added or updated, or {} if the log no longer has that."""
    writes = Event.objects.filter(
        cluster=cluster.pk, object_key="/".join(key), kind__in=("ObjectAdded", "ObjectUpdated")
    )
    last = writes.filter(build_lineage_filter(cluster.pk, cluster.seq)).order_by("-seq").first()
    return last.payload["manifest"] if last else {}
