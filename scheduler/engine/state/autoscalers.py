"""What a HorizontalPodAutoscaler does when its workload's replicas or requests change.

Source: v1.34.1 pkg/controller/podautoscaler.
"""

from math import ceil
from typing import Any, NamedTuple, cast

from scheduler.engine.objects import HorizontalPodAutoscaler, ObjectKey, api_kind, get_kind, select_kinds
from scheduler.engine.objects.base import Manifest, namespace_of, read_field
from scheduler.engine.objects.workloads import AnyWorkload
from scheduler.engine.state.input_cache import InputCache
from scheduler.engine.state.owners import controller_of
from scheduler.engine.state.state import SimulationState

KIND = "HorizontalPodAutoscaler"
DEFAULT_CPU_PERCENT = 80
TOLERANCE = 0.1
_SCALED_KINDS = select_kinds(lambda kind: kind.scales and kind.is_simulated)
_by_target = InputCache[dict[tuple[str, str], HorizontalPodAutoscaler]]()


class UtilizationTarget(NamedTuple):
    """A target for usage as a percentage of the request, of one `container` or, if that is "", of the whole pod.

    `current` is the percentage that the autoscaler last measured, or None.
    """

    resource: str
    container: str
    percent: int
    current: int | None


class Correction(NamedTuple):
    """A workload with `old` replicas, which its autoscaler sets to `new` whatever the load."""

    autoscaler: HorizontalPodAutoscaler
    workload: AnyWorkload
    old: int
    new: int


def find_autoscaler(state: SimulationState, key: ObjectKey) -> HorizontalPodAutoscaler | None:
    """Return the autoscaler that scales the workload `key`, or None."""
    if not (autoscalers := cast(list[HorizontalPodAutoscaler], state.list_namespace(KIND, key[1]))):
        return None
    by_target = _by_target.get(key[1], autoscalers)
    if by_target is None:
        by_target = {get_target(autoscaler): autoscaler for autoscaler in reversed(autoscalers)}
        _by_target.put(key[1], list(autoscalers), by_target)
    return by_target.get((api_kind(key[0]), key[2]))


def find_target(state: SimulationState, autoscaler: HorizontalPodAutoscaler) -> ObjectKey | None:
    """Return the key of the simulated workload that the autoscaler scales, or None."""
    kind, name = get_target(autoscaler)
    keys = ((stored, namespace_of(autoscaler), name) for stored in _SCALED_KINDS if api_kind(stored) == kind)
    return next((key for key in keys if state.cluster.get(*key)), None)


def find_correction(state: SimulationState, key: ObjectKey) -> Correction | None:
    """Return how the workload is outside its autoscaler's bounds, or None.

    One that has a simulated owner is left alone, because the owner would undo the change for ever.
    """
    workload = state.cluster.get(*key) if key[0] in _SCALED_KINDS else None
    if not isinstance(workload, AnyWorkload) or controller_of(workload) or key in state.ignored_workloads:
        return None
    if (autoscaler := find_autoscaler(state, key)) is None:
        return None
    if workload.replicas is None and key[0] == "UnitedDeployment":  # its subsets have the replicas
        return None
    old = 1 if workload.replicas is None else workload.replicas
    new = clamp_replicas(autoscaler, old)
    return Correction(autoscaler, workload, old, new) if new != old and _names_group(autoscaler, key[0]) else None


def _names_group(autoscaler: HorizontalPodAutoscaler, kind: str) -> bool:
    """An autoscaler that names another API group, such as `extensions`, cannot read its target's scale."""
    named = autoscaler.read_spec().scale_target_ref.api_version
    return not named or named.rpartition("/")[0] == get_kind(kind).api_version.rpartition("/")[0]


def get_target(autoscaler: HorizontalPodAutoscaler) -> tuple[str, str]:
    """Return the kind and name of the workload that the autoscaler scales."""
    target = autoscaler.read_spec().scale_target_ref
    return target.kind, target.name


def clamp_replicas(autoscaler: HorizontalPodAutoscaler, replicas: int) -> int:
    """Return the count that the autoscaler sets whatever the load. Zero replicas switch it off."""
    spec = autoscaler.read_spec()
    return max(min(replicas, spec.max_replicas or replicas), spec.min_replicas) if replicas else 0


def predict_replicas(autoscaler: HorizontalPodAutoscaler, replicas: int, usage_ratio: float) -> int:
    """Return the count that the autoscaler sets when the usage of `replicas` pods is this multiple of its target."""
    is_tolerated = abs(usage_ratio - 1) <= TOLERANCE
    return clamp_replicas(autoscaler, replicas if is_tolerated else max(ceil(replicas * usage_ratio), 1))


def list_utilization_targets(autoscaler: HorizontalPodAutoscaler) -> list[UtilizationTarget]:
    """Return the targets that depend on the pods' requests. Without metrics, that is the default for CPU."""
    spec, status = (read_field(part, Manifest, {}) for part in (autoscaler.spec, autoscaler.status))
    measured = _read_percentages(status.get("currentMetrics"), "current")
    if spec.get("metrics"):
        targets = _read_percentages(spec["metrics"], "target")
    else:  # also autoscaling/v1
        targets = {("cpu", ""): read_field(spec.get("targetCPUUtilizationPercentage"), int, DEFAULT_CPU_PERCENT)}
        if isinstance(current := status.get("currentCPUUtilizationPercentage"), int):
            measured["cpu", ""] = current
    return [UtilizationTarget(*key, percent, measured.get(key)) for key, percent in targets.items() if percent > 0]


def _read_percentages(metrics: Any, side: str) -> dict[tuple[str, str], int]:
    found = {}
    for metric in read_field(metrics, list[Manifest], []):
        source = read_field(metric.get("resource") or metric.get("containerResource"), Manifest, {})
        if isinstance(percent := read_field(source.get(side), Manifest, {}).get("averageUtilization"), int):
            found[str(source.get("name")), str(source.get("container") or "")] = percent
    return found
