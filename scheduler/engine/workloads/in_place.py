"""Reads whether an OpenKruise workload updates its pods in place, and whether a pod has been updated so."""

from typing import Any, NamedTuple

from scheduler.engine.objects import Pod
from scheduler.engine.objects.base import Manifest, read_field

IN_PLACE_KINDS = ("CloneSet", "AdvancedStatefulSet")
UPDATED_ANNOTATION = "podium.dev/updated-in-place"
"""When the simulation last updated the pod in place."""
READINESS_GATE = "InPlaceUpdateReady"
_MAX_GRACE_SECONDS = 2**31 - 1


class _Policy(NamedTuple):
    is_allowed: bool
    is_required: bool
    grace_seconds: int


def flatten_update_strategy(update_strategy: Any) -> Manifest:
    """Return the strategy with the fields of `rollingUpdate` at its top, where a v1alpha1 CloneSet has them."""
    strategy = read_field(update_strategy, Manifest, {})
    return strategy | read_field(strategy.get("rollingUpdate"), Manifest, {})


def read_in_place_policy(update_strategy: Any) -> _Policy:
    settings = flatten_update_strategy(update_strategy)
    name = settings.get("podUpdatePolicy") or settings.get("type")
    grace = read_field(settings.get("inPlaceUpdateStrategy"), Manifest, {}).get("gracePeriodSeconds")
    grace_seconds = min(max(read_field(grace, int, 0), 0), _MAX_GRACE_SECONDS)
    return _Policy(name in ("InPlaceIfPossible", "InPlaceOnly"), name == "InPlaceOnly", grace_seconds)


def is_in_place_patch(patch: Manifest) -> bool:
    annotations = (patch.get("metadata") or {}).get("annotations") or {}
    return bool(annotations.get(UPDATED_ANNOTATION))


def is_updating_in_place(pod: Pod) -> bool:
    conditions = (pod.status and pod.status.conditions) or ()
    return any(condition.type == READINESS_GATE and condition.status == "False" for condition in conditions)


def was_updated_in_place(before: Pod, after: Pod) -> bool:
    if before.uid != after.uid:
        return False
    return before.annotations.get(UPDATED_ANNOTATION) != after.annotations.get(UPDATED_ANNOTATION)
