"""Finds the cycle that explains a pod, or a run that has ended."""

from django.db.models import QuerySet

from scheduler import store
from scheduler.models import Cluster, Event
from scheduler.selectors.cycles import build_lineage_filter, filter_outcome
from scheduler.selectors.edit_effects import find_last_change
from scheduler.store.cache import LRUCache

_telling: LRUCache[tuple[store.Identity, int], int] = LRUCache(64)


def find_telling_cycle(cluster: Cluster, seq: int) -> int | None:
    """Return the first preemption since the latest edit, else a waiting pod's last failure, else the last binding."""
    return _telling.get_or_create((store.get_identity(cluster.pk), seq), lambda: _choose_telling(cluster, seq)) or None


def _choose_telling(cluster: Cluster, seq: int) -> int:
    edit_seq = find_last_change(cluster, store.lineage(cluster.pk, seq)) or 0
    events = _select_events(cluster, seq, edit_seq)
    failures = filter_outcome(events, "unschedulable")
    if preemption := _find_first_cycle(failures.filter(payload__contains='"victims":["').reverse()):
        return preemption
    with store.reading(cluster.pk, seq) as state:
        waiting = {f"Pod/{key}" for key, pod in state.pods.items() if not pod.node_name}
    if waiting:
        attempts = events.filter(outcome__gt="").exclude(outcome="bound").values_list("cycle", "object_key")
        if failure := next((number for number, pod in attempts.iterator() if pod in waiting), None):
            return failure
    return _find_first_cycle(filter_outcome(events, "bound")) or 0


def find_pod_cycle(cluster: Cluster, seq: int, pod_key: str) -> int | None:
    """Return the cycle that placed or last rejected a pod. That of an earlier pod of the same name does not count."""
    kinds = ("CycleFinished", "ObjectAdded", "ObjectDeleted")
    events = _select_events(cluster, seq).filter(object_key=f"Pod/{pod_key}", kind__in=kinds)
    kind, number = events.values_list("kind", "cycle").first() or ("", None)
    return number if kind == "CycleFinished" else None


def find_pod_deletion(cluster: Cluster, after: int, pod_key: str) -> int | None:
    """Return the first later event that deletes a pod. From then on, its name may be another pod's."""
    events = _select_events(cluster, cluster.seq, after).filter(object_key=f"Pod/{pod_key}", kind="ObjectDeleted")
    return events.values_list("seq", flat=True).last()


def is_stepped_by_user(cluster: Cluster, finished_seq: int) -> bool:
    """The cycles of a run have no actor."""
    return Event.objects.filter(cluster=cluster.pk, seq=finished_seq).exclude(actor="").exists()


def _select_events(cluster: Cluster, seq: int, after: int = 0) -> QuerySet[Event]:
    """Return the events that are in effect at `seq`, the newest first."""
    return Event.objects.filter(build_lineage_filter(cluster.pk, seq, after=after), cluster=cluster.pk).order_by("-seq")


def _find_first_cycle(events: QuerySet[Event]) -> int | None:
    return events.values_list("cycle", flat=True).first()
