"""The earlier cycle or reconcile on which the board of 0.7.0 ended a run."""

from collections.abc import Container
from functools import reduce
from operator import or_

from django.db.models import Q, QuerySet

from dashboard.board.stage.cycles import select_events
from dashboard.board.stage.reconcile import StageReconcile, load_earlier_reconcile
from dashboard.uniteddeployments.presenters.last_change import find_last_change
from scheduler import store
from scheduler.analysis.lives.facts import Reconcile
from scheduler.analysis.subsets import list_parts
from scheduler.analysis.workloads import find_top_owner
from scheduler.engine.events import parse_subject_key
from scheduler.engine.objects import ObjectKey
from scheduler.engine.state.families import get_families
from scheduler.models import Cluster, Event
from scheduler.selectors.cycles import filter_outcome
from scheduler.selectors.past import as_of
from scheduler.services.edits.latest_change import find_latest_change
from scheduler.services.writing.edit_marks import group_commands, load_edit_marks
from scheduler.store.cache import LRUCache

_MAX_PARTS = 200  # of one command; SQLite limits the depth of a condition
_telling: LRUCache[tuple[store.Identity, int, ObjectKey | None], int] = LRUCache(64)


def find_telling_cycle(cluster: Cluster, seq: int, subject: ObjectKey | None = None) -> int | None:
    """Return the first preemption since the latest change, else a waiting pod's last failure, else the last binding.

    With a `subject`, only the pods of its workload count.
    """
    key = store.get_identity(cluster.pk), seq, subject
    return _telling.get_or_create(key, lambda: _choose_telling(cluster, seq, subject)) or None


def _choose_telling(cluster: Cluster, seq: int, subject: ObjectKey | None) -> int:
    events = select_events(cluster, seq, find_latest_change(cluster, seq).first_seq)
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


def _find_first_cycle(events: QuerySet[Event], pods: Container[str] | None) -> int:
    """Return the number of the first cycle of one of these pods, or of any pod, or else 0."""
    if pods is None:
        return events.values_list("cycle", flat=True).first() or 0
    cycles = events.values_list("cycle", "object_key").iterator()
    return next((number or 0 for number, pod in cycles if pod in pods), 0)


def load_resting_reconcile(
    cluster: Cluster, first_seq: int, seq: int, *, is_saved_run: bool = False, subject: ObjectKey | None = None
) -> StageReconcile | None:
    """Return the last reconcile up to `seq` that acted, of a UnitedDeployment that the edit at `first_seq` wrote.

    With a `subject`, only its workload counts.
    """
    for key in _list_edited(cluster, first_seq):
        with store.reading(cluster.pk, seq) as state:
            if subject and find_top_owner(state, subject) != find_top_owner(state, key):
                continue
            workloads = ["/".join(part) for part in list_parts(state, key)]
        began = find_last_change(as_of(cluster, seq), key, workloads)
        if began is None or began.seq < first_seq:
            continue
        reconcile = Reconcile(began.seq, began.seq, key)
        if presented := load_earlier_reconcile(cluster, reconcile, seq, is_saved_run=is_saved_run):
            return presented
    return None


def _list_edited(cluster: Cluster, first_seq: int) -> list[ObjectKey]:
    """Steps can come between the writes of one kubectl or Helm command."""
    commands = group_commands(mark for mark in load_edit_marks(cluster.pk) if mark.first_seq >= first_seq)
    if not commands:
        return []
    writes = Event.objects.filter(
        reduce(or_, [Q(seq__range=(part.first_seq, part.last_seq)) for part in commands[0][-_MAX_PARTS:]]),
        cluster_id=cluster.pk,
        kind__in=("ObjectAdded", "ObjectUpdated"),
        object_key__startswith="UnitedDeployment/",
    )
    return [parse_subject_key(key) for key in sorted(set(writes.values_list("object_key", flat=True)))]
