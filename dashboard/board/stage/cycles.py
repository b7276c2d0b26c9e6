"""Finds the cycle that explains a pod."""

from django.db.models import QuerySet

from scheduler.models import Cluster, Event
from scheduler.selectors.cycles import build_lineage_filter


def find_pod_cycle(cluster: Cluster, seq: int, pod_key: str) -> int | None:
    """Return the cycle that placed or last rejected a pod. That of an earlier pod of the same name does not count."""
    kinds = ("CycleFinished", "ObjectAdded", "ObjectDeleted")
    events = select_events(cluster, seq).filter(object_key=f"Pod/{pod_key}", kind__in=kinds)
    kind, number = events.values_list("kind", "cycle").first() or ("", None)
    return number if kind == "CycleFinished" else None


def find_pod_deletion(cluster: Cluster, after: int, pod_key: str) -> int | None:
    """Return the first later event that deletes a pod. From then on, its name may be another pod's."""
    events = select_events(cluster, cluster.seq, after).filter(object_key=f"Pod/{pod_key}", kind="ObjectDeleted")
    return events.values_list("seq", flat=True).last()


def is_stepped_by_user(cluster: Cluster, finished_seq: int) -> bool:
    """The cycles of a run have no actor."""
    return Event.objects.filter(cluster=cluster.pk, seq=finished_seq).exclude(actor="").exists()


def select_events(cluster: Cluster, seq: int, after: int = 0) -> QuerySet[Event]:
    """Return the events that are in effect at `seq`, the newest first."""
    return Event.objects.filter(build_lineage_filter(cluster.pk, seq, after=after), cluster=cluster.pk).order_by("-seq")
