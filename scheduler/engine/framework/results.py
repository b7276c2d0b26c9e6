"""The values that extension points return."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING, Any

import msgspec
import numpy as np
from numpy.typing import NDArray

from scheduler.engine.cluster.nodes import Nodes
from scheduler.engine.framework.status import SKIP, SUCCESS, Status
from scheduler.engine.objects.resource import AllocationResult, ResourceClaim
from scheduler.engine.values.arrays import BoolArray, Int64Array

if TYPE_CHECKING:
    from scheduler.engine.cluster.pod_info import PodInfo


@dataclass(frozen=True, slots=True)
class PreFilterResult:
    """`node_names` narrows the search to these nodes; None leaves all."""

    status: Status = SUCCESS
    node_names: frozenset[str] | None = None


PASSED, SKIPPED = PreFilterResult(), PreFilterResult(SKIP)


@dataclass(frozen=True, slots=True)
class PostFilterResult:
    """What a PostFilter algorithm achieved for a pod that fits nowhere.

    `nominated_node`: None leaves the pod's nomination as it is, "" clears it. `victims`: pods to evict, most important
    first. `details`: the algorithm's own record for screens (for preemption: the candidates).
    """

    status: Status = SUCCESS
    nominated_node: str | None = None
    victims: tuple[PodInfo, ...] = ()
    details: Any = None
    deallocated_claim: str = ""


@dataclass(frozen=True, slots=True)
class Verdict:
    """A filter's answer for a range: `index[i]` points into `statuses`; `statuses[0]` is success.

    `index`: int16 of shape (len(nodes),). `refused`: how many are not success.
    """

    index: NDArray[np.int16]
    statuses: tuple[Status, ...]
    refused: int

    @classmethod
    def of(cls, index: NDArray[np.int16], statuses: tuple[Status, ...]) -> Verdict:
        return cls(index, statuses, int(np.count_nonzero(index)))

    @classmethod
    def where(cls, refused: BoolArray, status: Status) -> Verdict:
        """`status` where `refused`, success elsewhere: all that most filters need."""
        return cls.of(refused.astype(np.int16), (SUCCESS, status))

    @classmethod
    def success(cls, nodes: Nodes) -> Verdict:
        return cls(np.zeros(len(nodes), np.int16), (SUCCESS,), 0)


class ClaimBinding(msgspec.Struct, frozen=True, omit_defaults=True):
    """What a claim (`namespace/name`) is to get: an existing PersistentVolume, or "" for one to be provisioned."""

    claim: str
    volume: str = ""


class DeviceReservation(msgspec.Struct, frozen=True, omit_defaults=True):
    """A ResourceClaim (`namespace/name`) to reserve for the pod, with its allocation if it has none yet.

    `new_claim` is the claim itself if it serves extended resources and must be created first.
    """

    claim: str
    allocation: AllocationResult | None = None
    new_claim: ResourceClaim | None = None


@dataclass(slots=True)
class Filtered:
    """Every filter's verdict on the candidates. `rows[i]` is candidate i; verdicts and `passed` are parallel to it.

    `verdicts`: by plugin in filter order, skipped ones left out. `with_nominated`: candidates that fail once the pods
    nominated to them are counted, with that first failure; it goes before the verdicts.
    """

    rows: Int64Array
    verdicts: dict[str, Verdict]
    passed: BoolArray
    with_nominated: dict[int, Status] = field(default_factory=dict)

    def first_failures(self, positions: Int64Array) -> Iterator[tuple[Status, Int64Array]]:
        """(status, candidates) for the candidates among `positions` that failed, grouped by their first failure.

        Statuses of one filter come in the order in which they are met: their numbers depend on what is kept.
        """
        remaining = positions
        if self.with_nominated:
            left = np.zeros(len(self.rows), np.bool_)
            left[remaining] = True
            yield from self._failures_with_nominated(remaining, left)
            remaining = np.flatnonzero(left)
        for plugin, said in self.verdicts.items():
            if not said.refused:
                continue
            index = said.index[remaining]
            numbers, firsts = np.unique(index[index != 0], return_index=True)
            for number in numbers[np.argsort(firsts)].tolist():
                yield replace(said.statuses[number], plugin=plugin), remaining[index == number]
            remaining = remaining[index == 0]

    def _failures_with_nominated(self, positions: Int64Array, left: BoolArray) -> Iterator[tuple[Status, Int64Array]]:
        """Those among `positions` that fail because of nominated pods; `left` loses them."""
        overruled = np.array(list(self.with_nominated), np.int64)
        overruled = overruled[left[overruled]]
        left[overruled] = False
        turn = np.zeros(len(self.rows), np.int64)
        turn[positions] = np.arange(len(positions))
        grouped: dict[Status, list[int]] = {}
        for place in overruled[turn[overruled].argsort()].tolist():
            grouped.setdefault(self.with_nominated[place], []).append(place)
        yield from ((status, np.array(places, np.int64)) for status, places in grouped.items())

    def failures_of(self, position: int) -> list[Status]:
        """Every filter that refuses one candidate by itself, in filter order, nominated pods not counted."""
        return [
            replace(said.statuses[said.index[position]], plugin=plugin)
            for plugin, said in self.verdicts.items()
            if said.index[position]
        ]

    def failure_of(self, position: int) -> Status:
        """The status of one candidate as the search would record it."""
        if position in self.with_nominated:
            return self.with_nominated[position]
        return next(iter(self.failures_of(position)), SUCCESS)
