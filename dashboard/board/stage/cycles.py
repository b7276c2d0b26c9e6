"""Finds the cycle that explains a pod, or a run that has ended."""

from collections.abc import Container

from django.db.models import QuerySet

from scheduler import store
from scheduler.analysis.workloads import find_top_owner
from scheduler.engine.objects import ObjectKey
from scheduler.engine.state.families import get_families
from scheduler.models import Cluster, Event
from scheduler.selectors.cycles import build_lineage_filter, filter_outcome
from scheduler.services.latest_change import find_latest_change
from scheduler.store.cache import LRUCache

_telling: LRUCache[tuple[store.Identity, int, ObjectKey | None], int] = LRUCache(64)


def find_telling_cycle(cluster: Cluster, seq: int, subject: ObjectKey | None = None) -> int | None:
    """Return the first preemption since the latest change, else a waiting pod's last failure, else the last binding.

    With a `subject`, only the pods of its workload count.
    """
    key = store.get_identity(cluster.pk), seq, subject
    return _telling.get_or_create(key, lambda: _choose_telling(cluster, seq, subject)) or None


def _choose_telling(cluster: Cluster, seq: int, subject: ObjectKey | None) -> int:
    events = _select_events(cluster, seq, find_latest_change(cluster, seq).first_seq)
    with store.reading(cluster.pk, seq) as state:
        family = get_families(state).by_owner.get(find_top_owner(state, subject)) if subject else None
        pods = family.pods if family else () if subject else state.pods.values()
        placed = {f"Pod/{pod.key}": bool(pod.node_name) for pod in pods}
    preemptions = filter_outcome(events, "unschedulable").filter(payload__contains='"victims":["').reverse()
    if preemption := _find_first_cycle(preemptions, placed if subject else None):
        return preemption
    waiting = {key for key, is_placed in placed.items() if not is_placed}
    if waiting and (failure := _find_first_cycle(events.filter(outcome__gt="").exclude(outcome="bound"), waiting)):
        return failure
    return _find_first_cycle(filter_outcome(events, "bound"), placed if subject else None)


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


def _find_first_cycle(events: QuerySet[Event], pods: Container[str] | None) -> int:
    """Return the number of the first cycle of one of these pods, or of any pod, or else 0."""
    if pods is None:
        return events.values_list("cycle", flat=True).first() or 0
    cycles = events.values_list("cycle", "object_key").iterator()
    return next((number or 0 for number, pod in cycles if pod in pods), 0)
