"""A controller's view of a pod, and a collection of one workload's pods with incrementally updated counts."""

from bisect import bisect_left, bisect_right, insort
from collections.abc import Iterable, Iterator, Mapping
from operator import itemgetter

import msgspec

from scheduler.engine.clock import LATEST_US

SECOND_US = 1_000_000
SPECIFIED_DELETE = "apps.kruise.io/specified-delete"
_READY_SINCE = itemgetter(0)


class OwnedPod(msgspec.Struct, frozen=True, gc=False):
    """The fields of a pod that its controller needs. Times are virtual µs.

    `ready` is None if the pod has no Ready condition. `meant_for` is the target node of a DaemonSet pod.
    """

    name: str
    phase: str = ""
    created_us: int | None = None
    node_name: str = ""
    unschedulable: bool = False
    ready: bool | None = None
    ready_since_us: int = 0
    revision: str = ""
    reserved: str = ""
    deleting: bool = False
    deletion_cost: int = 0
    meant_for: str = ""
    updating_in_place: bool = False
    labels: Mapping[str, str] = {}

    @property
    def is_active(self) -> bool:
        return not self.deleting and self.phase not in ("Failed", "Succeeded")

    @property
    def is_terminating(self) -> bool:
        return self.deleting and self.phase not in ("Failed", "Succeeded")

    def is_available(self, min_ready_seconds: int, now_us: int) -> bool:
        """Return whether the pod has been ready for at least `min_ready_seconds`."""
        return bool(self.ready) and self.ready_since_us <= _find_latest_ready_us(min_ready_seconds, now_us)


def _find_latest_ready_us(min_ready_seconds: int, now_us: int) -> int:
    """Return by when an available pod has become ready. As in IsPodAvailable, 0 seconds ignore the time."""
    return now_us - min_ready_seconds * SECOND_US if min_ready_seconds else LATEST_US


class RevisionCounts(msgspec.Struct, gc=False):
    """The pod counts of one revision: all pods, active pods (neither terminating nor finished), and active
    ready pods.
    """

    all: int = 0
    active: int = 0
    ready: int = 0


_NONE = RevisionCounts()


class OwnedPods:
    """One workload's pods in insertion order, with counts that are updated on each change instead of recomputed."""

    def __init__(self, pods: Iterable[OwnedPod] = ()) -> None:
        self._pods: dict[str, OwnedPod] = {}
        self.active: dict[str, OwnedPod] = {}
        self.updating_in_place: set[str] = set()
        self.labelled_for_deletion: set[str] = set()
        self.terminating = 0
        self.revisions: dict[str, RevisionCounts] = {}
        self._moments: list[tuple[int, str]] = []  # (ready since, name) of each active ready pod, sorted
        for pod in pods:
            self.put(pod)

    def __len__(self) -> int:
        return len(self._pods)

    def __iter__(self) -> Iterator[OwnedPod]:
        return iter(self._pods.values())

    def get(self, name: str) -> OwnedPod | None:
        return self._pods.get(name)

    def copy(self) -> OwnedPods:
        """Return a plain collection of the same pods."""
        return self._copy_to(OwnedPods())

    def _copy_to[Pods: OwnedPods](self, other: Pods) -> Pods:
        other._pods, other.active, other._moments = dict(self._pods), dict(self.active), list(self._moments)
        other.revisions = {revision: msgspec.structs.replace(counts) for revision, counts in self.revisions.items()}
        other.updating_in_place, other.terminating = set(self.updating_in_place), self.terminating
        other.labelled_for_deletion = set(self.labelled_for_deletion)
        return other

    def put(self, pod: OwnedPod) -> None:
        """Add a pod at the end, or replace the pod with the same name in its position."""
        old = self._pods.get(pod.name)
        if old is not None:
            self._uncount(old)
        self._pods[pod.name] = pod
        self._count(pod)

    def drop(self, name: str) -> None:
        old = self._pods.pop(name, None)
        if old is not None:
            self._uncount(old)

    @property
    def ready(self) -> int:
        """The number of active pods that are ready."""
        return len(self._moments)

    def list_terminating(self) -> list[OwnedPod]:
        return [pod for pod in self if pod.is_terminating] if self.terminating else []

    def at(self, revision: str) -> RevisionCounts:
        return self.revisions.get(revision, _NONE)

    def available(self, min_ready_seconds: int, now_us: int) -> int:
        """Return the number of active pods that have been ready for at least `min_ready_seconds`."""
        return bisect_right(self._moments, _find_latest_ready_us(min_ready_seconds, now_us), key=_READY_SINCE)

    def list_not_yet_available(self, min_ready_seconds: int, now_us: int) -> list[str]:
        """Return the names of the active pods that have been ready for less than `min_ready_seconds`."""
        return [name for _, name in self._moments[self.available(min_ready_seconds, now_us) :]]

    def wait_us(self, min_ready_seconds: int, now_us: int) -> int:
        """Return the time in µs until the next ready pod becomes available, or 0 if no pod is waiting for that."""
        since_us = _find_latest_ready_us(min_ready_seconds, now_us)
        if not self._moments or self._moments[-1][0] <= since_us:
            return 0
        return self._moments[self.available(min_ready_seconds, now_us)][0] - since_us

    def count_by_revision(self) -> Mapping[str, tuple[int, int]]:
        """Return the numbers of active pods and of active ready pods, by revision."""
        return {revision: (found.active, found.ready) for revision, found in self.revisions.items()}

    def _count(self, pod: OwnedPod) -> None:
        found = self.revisions.setdefault(pod.revision, RevisionCounts())
        found.all += 1
        if pod.is_active:
            self.active[pod.name] = pod
            found.active += 1
            if pod.updating_in_place:
                self.updating_in_place.add(pod.name)
            if SPECIFIED_DELETE in pod.labels:
                self.labelled_for_deletion.add(pod.name)
            if pod.ready:
                found.ready += 1
                insort(self._moments, (pod.ready_since_us, pod.name))
        elif pod.is_terminating:
            self.terminating += 1

    def _uncount(self, pod: OwnedPod) -> None:
        found = self.revisions[pod.revision]
        found.all -= 1
        if self.active.pop(pod.name, None) is not None:
            found.active -= 1
            self.updating_in_place.discard(pod.name)
            self.labelled_for_deletion.discard(pod.name)
            if pod.ready:
                found.ready -= 1
                del self._moments[bisect_left(self._moments, (pod.ready_since_us, pod.name))]
        elif pod.is_terminating:
            self.terminating -= 1
        if not found.all:
            del self.revisions[pod.revision]


def as_owned_pods(pods: Iterable[OwnedPod]) -> OwnedPods:
    """Return the pods as an `OwnedPods` collection, without copying them if they already are one."""
    return pods if isinstance(pods, OwnedPods) else OwnedPods(pods)
