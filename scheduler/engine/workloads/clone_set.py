"""The CloneSet controller, which scales unordered pods and rolls them to a new revision up to a partition.

Source: kruise pkg/controller/cloneset/sync.
"""

from collections.abc import Iterable, Sequence
from typing import Any

import msgspec

from scheduler.engine.objects.base import read_field
from scheduler.engine.objects.update_order import Priority, ScatterTerm
from scheduler.engine.workloads.actions import PodCreation, PodDeletion, ReconcileActions
from scheduler.engine.workloads.amounts import BURST, get_scale_max_unavailable, resolve_int_or_percent
from scheduler.engine.workloads.deletion_order import in_deletion_order
from scheduler.engine.workloads.owned import OwnedPod, OwnedPods, as_owned_pods
from scheduler.engine.workloads.update_order import scatter_pods, sort_by_priority

INSTANCE_ID = "apps.kruise.io/cloneset-instance-id"


class DesiredCloneSet(msgspec.Struct, frozen=True):
    """The desired spec of a CloneSet, with percentages resolved to pod counts.

    `partition` is the number of pods that stay at the current revision. `unavailable` is maxUnavailable, rounded up
    without a surge and down with one. `coming` limits the unavailable pods while scaling up, or is None for no limit.
    """

    replicas: int
    partition: int = 0
    surge: int = 0
    unavailable: int = 0
    coming: int | None = None
    paused: bool = False
    on_delete: bool = False
    min_ready_seconds: int = 0
    priority: Priority | None = None
    scatter: tuple[ScatterTerm, ...] = ()

    @classmethod
    def of(cls, spec: dict[str, Any]) -> DesiredCloneSet:
        """Read a CloneSet spec in either API version. v1beta1 nests the update settings under `rollingUpdate`."""
        replicas = 1 if spec.get("replicas") is None else spec["replicas"]
        strategy = spec.get("updateStrategy") or {}
        given = {**strategy, **(strategy.get("rollingUpdate") or {})}
        surge = 0 if given.get("paused") else resolve_int_or_percent(given.get("maxSurge"), replicas, up=True)
        unavailable = resolve_int_or_percent(given.get("maxUnavailable"), replicas, up=not surge, absent="20%")
        return cls(
            replicas=replicas,
            partition=_partition(given.get("partition"), replicas),
            surge=surge,
            unavailable=max(unavailable, 0 if surge else 1),
            coming=None
            if (coming := get_scale_max_unavailable(spec)) is None
            else resolve_int_or_percent(coming, replicas, up=True),
            paused=bool(given.get("paused")),
            on_delete=strategy.get("type") == "OnDelete",
            min_ready_seconds=spec.get("minReadySeconds") or 0,
            priority=read_field(given.get("priorityStrategy"), Priority, None),
            scatter=read_field(given.get("scatterStrategy"), tuple[ScatterTerm, ...], ()),
        )


def _partition(given: int | str | None, replicas: int) -> int:
    """Resolve the partition to a pod count. A percentage rounds up, but below 100% one of several pods is updated."""
    kept = resolve_int_or_percent(given, replicas, up=True)
    if isinstance(given, str) and given != "100%" and kept == replicas > 1:
        kept -= 1
    return max(min(kept, replicas), 0)


def plan_clone_set(
    asked: DesiredCloneSet,
    pods: Iterable[OwnedPod],
    current: str,
    updated: str,
    now_us: int,
    chosen: Sequence[str] = (),
) -> ReconcileActions:
    """Decide which pods a CloneSet creates and deletes, and compute its status.

    `current` and `updated` are revision names. A reconcile either scales or updates, and scaling comes first.
    `chosen` names the active pods that a user wants deleted. No other is scaled down until they are.
    """
    given = as_owned_pods(pods)
    old = len(given.active) - given.at(updated).active
    to_update = min(old, asked.replicas - given.at(updated).active) - asked.partition
    leaving = [given.active[name] for name in chosen]
    down = len(given.active) - given.available(asked.min_ready_seconds, now_us)
    down -= sum(not pod.is_available(asked.min_ready_seconds, now_us) for pod in leaving)
    surge, old_surge = _plan_surge(asked, to_update, leaving, down, updated)
    missing = asked.replicas + surge - len(given.active)
    limit = BURST if asked.coming is None else min(BURST, max(asked.coming - down, 0))
    creates, deletes = _plan_creations(asked, old - old_surge, min(missing, limit), current, updated), []
    ready_limit = asked.unavailable + len(given.active) - asked.replicas - down
    if leaving and missing <= 0:
        deletes = _plan_deletions(leaving, ready_limit, "specified for deletion")
    elif missing < 0:
        deletes = _plan_deletions(_choose_surplus(asked, given, -missing, updated, now_us), ready_limit, "scaled down")
    if not creates and not deletes:
        deletes = _plan_replacements(asked, given, to_update, updated, now_us)
    status = _status(asked, given, old, current, updated, now_us)
    return ReconcileActions(tuple(creates), tuple(deletes), status, given.wait_us(asked.min_ready_seconds, now_us))


def _plan_surge(
    desired: DesiredCloneSet, to_update: int, leaving: list[OwnedPod], down: int, updated: str
) -> tuple[int, int]:
    """Return the number of extra pods above the desired replicas, and how many of them get the current revision.

    They serve an update, or stand in for the `leaving` pods that maxUnavailable would keep.
    """
    if desired.paused or desired.on_delete or not desired.surge:
        return 0, 0
    stand_ins = min(max(down + len(leaving) - desired.unavailable, 0), len(leaving))
    if stand_ins < to_update:
        return min(desired.surge, to_update), 0
    surge = min(desired.surge, stand_ins)
    return surge, min(surge, max(stand_ins - sum(pod.revision == updated for pod in leaving), 0))


def _plan_creations(desired: DesiredCloneSet, old: int, missing: int, current: str, updated: str) -> list[PodCreation]:
    """Return the `missing` pods to create: at the current revision until the partition is filled, then the updated."""
    kept = desired.partition - old if current != updated else 0
    again = min(max(kept, 0), max(missing, 0))
    return [PodCreation(current)] * again + [PodCreation(updated)] * (max(missing, 0) - again)


def _list_outdated_pods(given: OwnedPods, updated: str) -> list[OwnedPod]:
    return [pod for pod in given.active.values() if pod.revision != updated]


def _plan_deletions(surplus: list[OwnedPod], ready_limit: int, why: str) -> list[PodDeletion]:
    """Delete the surplus pods, but no more ready ones than maxUnavailable allows."""
    spared = set([pod.name for pod in surplus if pod.ready][max(ready_limit, 0) :])
    return [PodDeletion(pod.name, why) for pod in surplus if pod.name not in spared]


def _choose_surplus(
    desired: DesiredCloneSet, given: OwnedPods, count: int, updated: str, now_us: int
) -> list[OwnedPod]:
    """Choose `count` pods to delete when scaling down: old pods beyond the partition, then updated pods, then
    the rest.
    """
    old = _list_outdated_pods(given, updated)
    too_many = max(len(old) - desired.partition, 0)
    first = in_deletion_order(old, now_us, min(too_many, count))
    names = {pod.name for pod in first}
    new = [pod for pod in in_deletion_order(given.active.values(), now_us) if pod.revision == updated]
    kept = [pod for pod in in_deletion_order(old, now_us) if pod.name not in names]
    return [*first, *new, *kept][:count]


def _plan_replacements(
    desired: DesiredCloneSet, given: OwnedPods, too_many: int, updated: str, now_us: int
) -> list[PodDeletion]:
    """Choose the old pods to delete for a rolling update within maxUnavailable, taking unavailable pods first.

    Unavailable updated pods also limit the deletion of unavailable old pods, so a failing update never creates more
    than maxUnavailable pods.
    """
    if desired.paused or desired.on_delete or too_many <= 0:
        return []
    seconds = desired.min_ready_seconds
    limit = desired.unavailable + len(given.active) - desired.replicas
    down = len(given.active) - given.available(seconds, now_us)
    new_down = _count_unavailable_updated(given, updated, seconds, now_us)
    if limit <= new_down or (down >= limit and down == new_down):
        return []
    replaced = []
    for pod in _choose_next_updates(desired, given, updated, now_us, min(too_many, limit - new_down)):
        if pod.is_available(seconds, now_us):
            if down >= limit:
                break
            down += 1
        replaced.append(PodDeletion(pod.name, "replaced"))
    return replaced


def _choose_next_updates(
    desired: DesiredCloneSet, given: OwnedPods, updated: str, now_us: int, count: int
) -> list[OwnedPod]:
    is_reordered = desired.priority or desired.scatter
    order = in_deletion_order(_list_outdated_pods(given, updated), now_us, None if is_reordered else count)
    if desired.priority:
        order = sort_by_priority(order, desired.priority)
    return scatter_pods(order, desired.scatter, given.active.values())[:count]


def _count_unavailable_updated(given: OwnedPods, updated: str, min_ready_seconds: int, now_us: int) -> int:
    new, late = given.at(updated), map(given.get, given.list_not_yet_available(min_ready_seconds, now_us))
    return new.active - new.ready + sum(pod is not None and pod.revision == updated for pod in late)


def _status(
    desired: DesiredCloneSet, given: OwnedPods, old: int, current: str, updated: str, now_us: int
) -> dict[str, int | str]:
    """Compute the CloneSet's status. The updated revision becomes current once all pods have it, ready or not."""
    active = len(given.active)
    unavailable_updated = _count_unavailable_updated(given, updated, desired.min_ready_seconds, now_us)
    is_done = not old and active == desired.replicas
    return {
        "replicas": active,
        "readyReplicas": given.ready,
        "availableReplicas": given.available(desired.min_ready_seconds, now_us),
        "updatedReplicas": active - old,
        "updatedReadyReplicas": given.at(updated).ready,
        "updatedAvailableReplicas": active - old - unavailable_updated,
        "expectedUpdatedReplicas": desired.replicas - desired.partition,
        "currentRevision": updated if is_done else current,
        "updateRevision": updated,
    }
