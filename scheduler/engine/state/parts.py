"""Small components of the simulation state: the open cycle, pod lifetime timers and the record of unsaved changes."""

import heapq
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from scheduler.engine.cluster.snapshot import Snapshot
from scheduler.engine.cycle.scores import TieChoice
from scheduler.engine.framework.profile import Profile
from scheduler.engine.objects import ObjectKey, Pod

type OrderedKey = tuple[int, str]


@dataclass(slots=True)
class OpenCycle:
    """A scheduling cycle whose pod has been popped, but which has not finished.

    It always reads the state at event `popped_seq`: `pod`, `profile`, `snapshot`, `nominated` (pods by nominated node)
    and `start_index` are as they were then. `phase` is the last phase displayed, or "" before the first.
    """

    number: int
    pod: Pod
    attempt: int
    source: str
    popped_seq: int
    popped_us: int
    profile: Profile
    configuration: dict[str, Any]
    snapshot: Snapshot
    nominated: Mapping[str, Sequence[Pod]]
    start_index: int
    phase: str = ""
    has_keyed_draws: bool = False
    tie_choice: TieChoice | None = None


class Departures:
    """The end times of bound pods that have a limited lifetime (the `podium.dev/duration` annotation)."""

    is_running = True
    """Whether pods end at all. If not, no pod or Job reaches its deadline either."""

    def __init__(self) -> None:
        self._at: dict[str, int] = {}
        self._heap: list[OrderedKey] = []

    def __len__(self) -> int:
        return len(self._at)

    def __iter__(self) -> Iterator[str]:
        return iter(self._at)

    def items(self) -> Iterable[tuple[str, int]]:
        return self._at.items()

    def add(self, key: str, at_us: int) -> None:
        self._at[key] = at_us
        heapq.heappush(self._heap, (at_us, key))

    def postpone(self, key: str, at_us: int) -> None:
        """Move the pod's end to `at_us`, if it has an earlier one."""
        if self._at.get(key, at_us) < at_us:
            self.add(key, at_us)

    def remove(self, key: str) -> None:
        self._at.pop(key, None)

    def next_us(self) -> int | None:
        self._drop_stale()
        return self._heap[0][0] if self._heap else None

    def take_due(self, now_us: int) -> list[str]:
        """Return the keys of the pods whose lifetime has ended, earliest first. The caller must end the pods."""
        due = []
        while (at_us := self.next_us()) is not None and at_us <= now_us:
            due.append(heapq.heappop(self._heap)[1])
        return list(dict.fromkeys(due))  # a pod that was updated at the time of its binding is in the heap twice

    def dump(self) -> dict[str, int]:
        return dict(self._at)

    def copy(self) -> Departures:
        copy = Departures()
        for key, at_us in self._at.items():
            copy.add(key, at_us)
        return copy

    def _drop_stale(self) -> None:
        while self._heap and self._at.get(self._heap[0][1]) != self._heap[0][0]:
            heapq.heappop(self._heap)


class Changes:
    """The changes that must still be written to the database tables.

    `objects` holds object keys, `pods` the `namespace/name` of changed queue entries, and `nodes` the names of nodes
    whose usage changed. Within `use_manifests`, `manifests` has those written, and `patches` what changed them since.
    """

    __slots__ = ("manifests", "nodes", "objects", "patches", "pods", "profiles")

    def __init__(self) -> None:
        self.objects: set[ObjectKey] = set()
        self.pods: set[str] = set()
        self.nodes: set[str] = set()
        self.profiles = False
        self.manifests: dict[ObjectKey, dict[str, Any]] = {}
        self.patches: dict[ObjectKey, list[dict[str, Any]]] = {}

    def __bool__(self) -> bool:
        return bool(self.objects or self.pods or self.nodes or self.profiles)
