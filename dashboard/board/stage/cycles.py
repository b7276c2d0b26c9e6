"""Finds the cycle that explains a pod."""

from django.db.models import QuerySet

from scheduler.models import Cluster, Event
from scheduler.selectors.cycles import build_lineage_filter


def find_pod_cycle(cluster: Cluster, seq: int, pod_key: str) -> int | None:
    """Return the number of the cycle that placed or last rejected a pod up to event `seq`, or None.

    The cycles of a deleted pod do not count, even if a new pod has its name.
    """
    kinds = ("CycleFinished", "ObjectAdded", "ObjectDeleted")
    events = select_events(cluster, seq).filter(object_key=f"Pod/{pod_key}", kind__in=kinds)
    kind, number = events.values_list("kind", "cycle").first() or ("", None)
    return number if kind == "CycleFinished" else None


def find_pod_deletion(cluster: Cluster, after: int, pod_key: str) -> int | None:
    """Return the first event after `after` that deletes a pod, or None. From then on, its name may be another pod's."""
    events = select_events(cluster, cluster.seq, after).filter(object_key=f"Pod/{pod_key}", kind="ObjectDeleted")
    return events.values_list("seq", flat=True).last()


def is_stepped_by_user(cluster: Cluster, finished_seq: int) -> bool:
    """Return whether Step, and not Run, finished the cycle at event `finished_seq`. Run's events have no actor."""
    return Event.objects.filter(cluster=cluster.pk, seq=finished_seq).exclude(actor="").exists()


def select_events(cluster: Cluster, seq: int, after: int = 0) -> QuerySet[Event]:
    """Return the events after `after` and up to `seq` that are not undone at `seq`, the newest first."""
    return Event.objects.filter(build_lineage_filter(cluster.pk, seq, after=after), cluster=cluster.pk).order_by("-seq")
