"""Keeps a workload's replicas within the bounds of its HorizontalPodAutoscaler. No metrics are simulated.

Source: v1.34.1 pkg/controller/podautoscaler/horizontal.go, reconcileAutoscaler.
"""

from scheduler.engine.clock import SECOND_US
from scheduler.engine.controllers.creation import record_event
from scheduler.engine.controllers.pod_views import owned_pods
from scheduler.engine.events import ReconcilePlanned
from scheduler.engine.objects import HorizontalPodAutoscaler, ObjectKey
from scheduler.engine.objects.base import get_key
from scheduler.engine.state.autoscalers import KIND, Correction, find_correction, find_target
from scheduler.engine.state.objects import owners_of, patch
from scheduler.engine.state.owners import MANAGED
from scheduler.engine.state.state import SimulationState

_SYNC_US = 15 * SECOND_US


def keep_within_bounds(state: SimulationState, key: ObjectKey) -> None:
    """Let the autoscaler act before the workload's controller does.

    A cut below the minimum is the exception: it costs pods, and lasts until the autoscaler's next pass.
    """
    if (correction := find_correction(state, key)) is None:
        return
    own_key = get_key(KIND, correction.autoscaler)
    is_planned = state.work.reconciles.get_due_us(own_key) is not None
    loses_pods = _count_pods(state, key) > correction.old
    if correction.new < correction.old or not (is_planned or loses_pods):
        _rescale(state, key, correction)
    elif not is_planned:
        state.emit(ReconcilePlanned(*own_key, state.now_us + _SYNC_US))


def plan_autoscaler(state: SimulationState, key: ObjectKey) -> None:
    """Plan a pass of an object that has just been written, if it is an autoscaler whose workload is out of bounds."""
    autoscaler = state.cluster.get(*key)
    if not isinstance(autoscaler, HorizontalPodAutoscaler) or not state.settings.controllers:
        return
    target = find_target(state, autoscaler)
    if target and find_correction(state, target):
        due_us = state.now_us + max(state.settings.controller_us, 1)
        state.emit(ReconcilePlanned(*key, due_us))


def reconcile_autoscaler(state: SimulationState, key: ObjectKey) -> int:
    autoscaler = state.cluster.get(*key)
    target = find_target(state, autoscaler) if isinstance(autoscaler, HorizontalPodAutoscaler) else None
    if target and (correction := find_correction(state, target)):
        _rescale(state, target, correction)
    return 0


def _count_pods(state: SimulationState, key: ObjectKey) -> int:
    parts = (part for part in owners_of(state).of(key) if part[0] in MANAGED)
    return len(owned_pods(state, key).active) + sum(_count_pods(state, part) for part in parts)


def _rescale(state: SimulationState, key: ObjectKey, correction: Correction) -> None:
    bound = "above Spec.MaxReplicas" if correction.new < correction.old else "below Spec.MinReplicas"
    patch(state, key[0], correction.workload, {"spec": {"replicas": correction.new}})
    message = f"New size: {correction.new}; reason: Current number of replicas {bound}"
    record_event(state, get_key(KIND, correction.autoscaler), "Normal", "SuccessfulRescale", message)
