"""Reads what holds a workload's rollout back, as its controller does."""

from typing import NamedTuple

from scheduler.engine.objects.base import Manifest
from scheduler.engine.workloads.clone_set import DesiredCloneSet
from scheduler.engine.workloads.in_place import flatten_update_strategy
from scheduler.engine.workloads.stateful_set import DesiredStatefulSet


class _Rollout(NamedTuple):
    """`partition` is as written, such as "80%", and `kept` is the number of pods that it keeps at the old revision.

    Those are the pods below `first_updated_ordinal`, or any pods if that is None.
    """

    is_paused: bool
    is_on_delete: bool
    partition: int | str = 0
    kept: int = 0
    first_updated_ordinal: int | None = None

    def keeps_revision(self, ordinal: int, outdated: int) -> bool:
        """Return whether one of `outdated` old pods would be recreated at the old revision."""
        if self.first_updated_ordinal is None:
            return self.kept > 0 and outdated <= self.kept
        return ordinal < self.first_updated_ordinal


def read_rollout(kind: str, spec: Manifest) -> _Rollout:
    strategy = flatten_update_strategy(spec.get("updateStrategy"))
    if kind == "CloneSet":
        clones = DesiredCloneSet.of(spec)
        return _Rollout(clones.paused, clones.on_delete, strategy.get("partition") or 0, clones.partition)
    if kind not in ("StatefulSet", "AdvancedStatefulSet"):
        return _Rollout(bool(spec.get("paused")), strategy.get("type") == "OnDelete")
    desired = DesiredStatefulSet.of("", spec, advanced=kind == "AdvancedStatefulSet")
    first = None if desired.unordered else desired.find_first_updated()
    return _Rollout(desired.paused, desired.on_delete, desired.partition, desired.count_kept(), first)
