"""Scenarios: changes to a cluster that are planned in advance and executed at given virtual times."""

from __future__ import annotations

import heapq
from typing import Any

import msgspec

from scheduler.engine.objects import ObjectKey

DRAIN = "drain"
"""The step action with which the logs of earlier releases retry a blocked drain."""


class ScenarioStep(msgspec.Struct, frozen=True, omit_defaults=True):
    """One planned change to an object, at `at_us` (virtual µs since the epoch).

    `action` is a stored name of `simulation.actions`. `manifest` is what that takes: an admitted manifest, a JSON merge
    patch, or None. A patch has the object's `kind` and `metadata`, by which masking recognizes it.
    `is_unapplied`: the added object is new to any cluster, so quotas check it and it is initialized.
    `grace_seconds`: that of the drain which the step continues.
    `keeps_status`, in old logs: the status in `manifest` is only what the object had when the scenario was loaded.
    """

    at_us: int
    action: str
    kind: str
    namespace: str
    name: str
    manifest: dict[str, Any] | None = None
    is_unapplied: bool = False
    grace_seconds: int = 0
    keeps_status: bool = False

    @property
    def key(self) -> ObjectKey:
        return self.kind, self.namespace, self.name

    @property
    def object(self) -> str:
        """The target object's kind and name for display: `Pod default/web-1`, `Node a`."""
        return f"{self.kind} {self.namespace}/{self.name}" if self.namespace else f"{self.kind} {self.name}"


class Agenda:
    """The scenario steps that have not been executed yet, ordered by time and then by insertion."""

    def __init__(self) -> None:
        self.planned = 0
        self._steps: dict[int, ScenarioStep] = {}
        self._heap: list[tuple[int, int]] = []

    def __len__(self) -> int:
        return len(self._steps)

    def add(self, step: ScenarioStep, number: int | None = None) -> None:
        """Add a step under the next unused step number, or under `number` when restoring one."""
        number = self.planned if number is None else number
        self.planned = max(self.planned, number + 1)
        self._steps[number] = step
        heapq.heappush(self._heap, (step.at_us, number))

    def mark_played(self, number: int) -> None:
        del self._steps[number]

    def clear(self) -> None:
        self._steps.clear()
        self._heap.clear()

    def first(self) -> tuple[int, ScenarioStep] | None:
        """Return the number and the step that is due next, or None if none is left."""
        while self._heap and self._heap[0][1] not in self._steps:
            heapq.heappop(self._heap)
        return (number := self._heap[0][1], self._steps[number]) if self._heap else None

    def next_us(self) -> int | None:
        first = self.first()
        return first[1].at_us if first else None

    def steps(self) -> list[tuple[int, ScenarioStep]]:
        """Return all remaining steps with their numbers, in execution order."""
        return [(number, self._steps[number]) for _, number in sorted(self._heap) if number in self._steps]
