"""The controller for StatefulSets and OpenKruise's Advanced StatefulSets, which manages pods in ordinal order.

Source: v1.34.1 pkg/controller/statefulset; kruise pkg/controller/statefulset for the advanced kind. The gate
MaxUnavailableStatefulSet follows 1.37, or 1.35 without `unready_first`.
"""

from collections.abc import Iterable, Iterator, Sequence
from itertools import count, islice
from typing import Any

import msgspec

from scheduler.engine.objects.base import read_field
from scheduler.engine.objects.update_order import UnorderedUpdate
from scheduler.engine.values.integers import parse_whole_number
from scheduler.engine.workloads.actions import PodCreation, PodDeletion, ReconcileActions
from scheduler.engine.workloads.amounts import BURST, get_scale_max_unavailable, resolve_int_or_percent
from scheduler.engine.workloads.owned import SECOND_US, OwnedPod, OwnedPods
from scheduler.engine.workloads.update_order import sort_by_priority

MAX_ORDINALS = 150_000
"""The limit on ordinals, equal to a cluster's pod limit. A reserveOrdinals entry that reaches it is ignored."""


class DesiredStatefulSet(msgspec.Struct, frozen=True):
    """The desired spec of a StatefulSet. Only an advanced one has `coming`, `reserved`, `paused` and `unordered`.

    - `unavailable`: the maximum number of unavailable pods during an update. A plain StatefulSet uses it only
      with `has_budget`, which is the gate MaxUnavailableStatefulSet.
    - `coming`: the maximum number of unavailable pods while scaling up in parallel, or None for no limit.
    - `reserved`: the ordinals to skip. Higher ordinals are used instead.
    - `paused`: whether updates are paused.
    - `unordered`: if it is set, the partition keeps any pods at the current revision, not the lowest ordinals.
    """

    name: str
    replicas: int
    start: int = 0
    advanced: bool = False
    parallel: bool = False
    on_delete: bool = False
    partition: int = 0
    min_ready_seconds: int = 0
    unavailable: int = 1
    coming: int | None = None
    reserved: frozenset[int] = frozenset()
    paused: bool = False
    has_budget: bool = False
    unready_first: bool = True
    unordered: UnorderedUpdate | None = None

    @classmethod
    def of(
        cls,
        name: str,
        spec: dict[str, Any],
        *,
        advanced: bool = False,
        has_budget: bool = False,
        unready_first: bool = True,
    ) -> DesiredStatefulSet:
        replicas = 1 if spec.get("replicas") is None else spec["replicas"]
        strategy = spec.get("updateStrategy") or {}
        rolling = strategy.get("rollingUpdate") or {}
        unavailable = rolling.get("maxUnavailable") if advanced or has_budget else None
        return cls(
            name=name,
            replicas=replicas,
            start=(spec.get("ordinals") or {}).get("start") or 0,
            advanced=advanced,
            parallel=spec.get("podManagementPolicy") == "Parallel",
            on_delete=strategy.get("type") == "OnDelete",
            partition=resolve_int_or_percent(rolling.get("partition"), replicas, up=True),
            min_ready_seconds=spec.get("minReadySeconds") or rolling.get("minReadySeconds") or 0,
            unavailable=max(resolve_int_or_percent(unavailable, replicas, up=False, absent=1), 1),
            has_budget=has_budget,
            unready_first=unready_first,
            **(_read_advanced_fields(spec, rolling, replicas) if advanced else {}),
        )

    def pod(self, ordinal: int) -> str:
        return f"{self.name}-{ordinal}"

    def ordinals(self) -> Sequence[int]:
        """Return the ordinals of the desired pods, skipping the reserved ones."""
        if not self.reserved:
            return range(self.start, self.start + self.replicas)
        free = (at for at in count(self.start) if at not in self.reserved)
        return list(islice(free, min(self.replicas, MAX_ORDINALS)))

    def count_kept(self) -> int:
        """Return how many pods the partition keeps at the current revision."""
        return 0 if self.on_delete else max(min(self.partition, self.replicas), 0)

    def find_first_updated(self) -> int:
        """Return the ordinal from which pods get the updated revision. A partition counts pods, not ordinals."""
        kept = self.ordinals()[: self.count_kept()]
        return kept[-1] + 1 if kept else self.start


def _read_advanced_fields(spec: dict[str, Any], rolling: dict[str, Any], replicas: int) -> dict[str, Any]:
    coming, reserved = get_scale_max_unavailable(spec), spec.get("reserveOrdinals")
    return {
        "coming": None if coming is None else max(resolve_int_or_percent(coming, replicas, up=False), 1),
        "reserved": frozenset(_parse_reserved_ordinals(reserved if isinstance(reserved, list) else ())),
        "paused": bool(rolling.get("paused")),
        "unordered": read_field(rolling.get("unorderedUpdate"), UnorderedUpdate, None),
    }


def _parse_reserved_ordinals(given: Iterable[Any]) -> Iterator[int]:
    """Yield the ordinals in reserveOrdinals, expanding ranges such as `2-5` and ignoring invalid entries."""
    for one in given:
        first, _, last = str(one).partition("-")
        start, end = parse_whole_number(first), parse_whole_number(last or first)
        if start is not None and end is not None and end < MAX_ORDINALS:
            yield from range(start, end + 1)


class NumberedPods(OwnedPods):
    """The pods of a StatefulSet, also indexed by ordinal. Owned pods without an ordinal are only counted."""

    def __init__(self, name: str, pods: Iterable[OwnedPod] = ()) -> None:
        self._prefix = f"{name}-"
        self.numbered: dict[int, OwnedPod] = {}
        self._ready: set[int] = set()
        super().__init__(pods)

    def ordinal(self, pod: str) -> int:
        """Return the ordinal in a pod's name, or -1 if the name does not have the form `<set name>-<ordinal>`."""
        number = parse_whole_number(pod.removeprefix(self._prefix))
        return number if number is not None and pod == f"{self._prefix}{number}" else -1

    def put(self, pod: OwnedPod) -> None:
        super().put(pod)
        if (at := self.ordinal(pod.name)) >= 0:
            self.numbered[at] = pod
            (self._ready.add if pod.ready and pod.is_active else self._ready.discard)(at)

    def drop(self, name: str) -> None:
        super().drop(name)
        at = self.ordinal(name)
        self.numbered.pop(at, None)
        self._ready.discard(at)

    def healthy(self, min_ready_seconds: int, now_us: int) -> set[int]:
        """Return a new set with the ordinals of the active pods that have been ready for `min_ready_seconds`."""
        return self._ready.difference(map(self.ordinal, self.list_not_yet_available(min_ready_seconds, now_us)))

    def only_numbered(self) -> NumberedPods:
        """Return a collection of only the pods that have an ordinal, which is `self` if all of them do."""
        if len(self.numbered) == len(self):
            return self
        return NumberedPods(self._prefix[:-1], self.numbered.values())


def plan_stateful_set(
    asked: DesiredStatefulSet,
    pods: Iterable[OwnedPod],
    current: str,
    updated: str,
    now_us: int,
    *,
    awaits_stops: bool = False,
) -> ReconcileActions:
    """Decide which pods a StatefulSet creates and deletes, and compute its status.

    `current` and `updated` are revision names. Pods below the partition are created at the current revision.
    With `awaits_stops`, Terminating pods count as replicas in the status.
    """
    given = pods if isinstance(pods, NumberedPods) else NumberedPods(asked.name, pods)
    planner = _Planner(asked, given.only_numbered(), now_us)
    creates, is_blocked = planner.plan_creations(current, updated)
    deletes = [PodDeletion(pod.name, "failed") for pod in planner.inactive if not pod.deleting]
    if not is_blocked:
        deletes += planner.plan_scale_down()
        if asked.parallel or not planner.extra:
            deletes += planner.plan_replacements(updated)
    status = planner.status(current, updated)
    if awaits_stops:
        status["replicas"] = len(planner.given.active) + len(planner.given.list_terminating())
    return ReconcileActions(tuple(creates), tuple(deletes), status, planner.wait_us())


class _Planner:
    """Computes the pod creations, pod deletions and status of one StatefulSet reconcile."""

    def __init__(self, asked: DesiredStatefulSet, given: NumberedPods, now_us: int) -> None:
        self.asked, self.given, self.now_us = asked, given, now_us
        self.pods = given.numbered
        self.wanted, self.first_updated = asked.ordinals(), asked.find_first_updated()
        there = frozenset(self.wanted) if asked.reserved else self.wanted
        self.extra = sorted((at for at in self.pods if at not in there), reverse=True)
        self.healthy = given.healthy(asked.min_ready_seconds, now_us)
        is_all_active = len(given.active) == len(given)
        self.inactive = [] if is_all_active else [pod for pod in given if not pod.is_active]

    def plan_creations(self, current: str, updated: str) -> tuple[list[PodCreation], bool]:
        """Return the missing pods to create now, and whether scaling down and updating must wait.

        Unless the policy is Parallel, pods are created one at a time, each after the previous pod is available.
        """
        desired, found = self.asked, list[PodCreation]()
        left = desired.coming if desired.parallel else 1
        if left is None and len(self.pods) - len(self.extra) == desired.replicas:
            return found, False
        lacking = desired.count_kept() - len(self._list_outdated(updated)) if desired.unordered else 0
        for at in self.wanted:
            if at not in self.pods:
                is_kept = len(found) < lacking if desired.unordered else at < self.first_updated
                found.append(PodCreation(current if is_kept else updated, desired.pod(at)))
                if len(found) == BURST:
                    return found, True
            if left is not None and at not in self.healthy:
                left -= 1
                if left <= 0:
                    return found, True
        return found, False

    def plan_scale_down(self) -> list[PodDeletion]:
        """Return the surplus pods to delete, highest ordinal first and one at a time unless the policy is Parallel.

        In ordered mode, an unavailable pod is not deleted while a lower surplus pod is also unavailable.
        """
        going = self.extra if self.asked.parallel else self.extra[:1]
        down = [at for at in self.extra if at not in self.healthy]
        if not self.asked.parallel and going and going[0] in down[:-1]:
            return []
        return [PodDeletion(self.pods[at].name, "scaled down") for at in going if self.pods[at].is_active]

    def plan_replacements(self, updated: str) -> list[PodDeletion]:
        """Return the outdated pods to delete now for a rolling update."""
        desired = self.asked
        if desired.on_delete or desired.paused or self.given.at(updated).active == len(self.pods):
            return []
        order = self._order_updates(updated)
        choose = self._choose_within_budget if desired.has_budget else self._choose_next
        names = self._choose_batch(order, updated) if desired.advanced else choose(order, updated)
        return [PodDeletion(name, "replaced") for name in names]

    def _list_outdated(self, updated: str) -> list[OwnedPod]:
        """Return the wanted pods of another revision, from the highest ordinal down."""
        return [pod for at in reversed(self.wanted) if (pod := self.pods.get(at)) and pod.revision != updated]

    def _order_updates(self, updated: str) -> list[int]:
        """Return the ordinals that the partition lets an update reach, in the order of their turns."""
        if not (unordered := self.asked.unordered):
            return [at for at in reversed(self.wanted) if at >= self.first_updated]
        waiting = [pod for pod in self._list_outdated(updated) if not pod.deleting]
        due = sort_by_priority(waiting, unordered.priority_strategy)[: max(len(waiting) - self.asked.count_kept(), 0)]
        return [self.given.ordinal(pod.name) for pod in due]

    def _choose_within_budget(self, order: list[int], updated: str) -> list[str]:
        """Return the outdated pods that are unavailable anyway, then as many others as maxUnavailable allows.

        Pods below the partition count against it too. In ordered mode, all pods are available by now.
        """
        outdated = [at for at in order if (pod := self.pods.get(at)) and pod.revision != updated and pod.is_active]
        budget = self.asked.unavailable - sum(at not in self.healthy for at in self.wanted)
        down, up = [at for at in outdated if at not in self.healthy], [at for at in outdated if at in self.healthy]
        if not self.asked.unready_first and budget <= len(up):  # they go only if their turn comes within the budget
            down = [at for at in down if budget > 0 and at > up[budget - 1]]
        return [self.pods[at].name for at in down + up[: max(budget, 0)]]

    def _choose_next(self, order: list[int], updated: str) -> list[str]:
        """Return the next outdated pod of a plain StatefulSet to replace, or none if
        a higher ordinal is unavailable.
        """
        for at in order:
            pod = self.pods.get(at)
            if pod is not None and pod.revision != updated and pod.is_active:
                return [pod.name]
            if at not in self.healthy:
                return []
        return []

    def _choose_batch(self, order: list[int], updated: str) -> list[str]:
        """Return an Advanced StatefulSet's outdated pods to replace, in order, until maxUnavailable is reached."""
        names, down = list[str](), set(self.wanted) - self.healthy
        for at in order:
            pod = self.pods.get(at)
            if pod is None or pod.revision == updated or not pod.is_active:
                continue
            if len(down) >= self.asked.unavailable and at not in down:
                break
            names.append(pod.name)
            down.add(at)
        return names

    def status(self, current: str, updated: str) -> dict[str, int | str]:
        """Compute the StatefulSet's status. The updated revision becomes current once all
        pods are updated and ready.
        """
        active, ready, at_updated = len(self.given.active), self.given.ready, self.given.at(updated).active
        is_done = not self.asked.on_delete and at_updated == ready == active == self.asked.replicas
        return {
            "replicas": active,
            "readyReplicas": ready,
            "availableReplicas": len(self.healthy),
            "updatedReplicas": at_updated,
            "currentReplicas": at_updated if is_done else self.given.at(current).active,
            "currentRevision": updated if is_done else current,
            "updateRevision": updated,
        }

    def wait_us(self) -> int:
        """Return the time in µs until the next ready pod, even a terminating one, becomes available, or 0 if
        none will.
        """
        seconds = self.asked.min_ready_seconds
        left = [pod.ready_since_us + seconds * SECOND_US - self.now_us for pod in self.inactive if pod.ready]
        return min((one for one in (self.given.wait_us(seconds, self.now_us), *left) if one > 0), default=0)
