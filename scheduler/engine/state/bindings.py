"""Ends the nomination of a bound pod. A binding takes longer than a failed cycle, so waiting pods are tried first."""

from msgspec.structs import replace

from scheduler.engine.events import BindingAwaited
from scheduler.engine.objects import Pod
from scheduler.engine.state.objects import requeue_after_nomination, wakes_after_nomination
from scheduler.engine.state.state import SimulationState

_BINDING_CYCLES = 10


def end_nomination(state: SimulationState, before: Pod) -> None:
    """Retry the pods that a bound pod's nomination has held back, now or after the cycles that are due."""
    if not wakes_after_nomination(state, before):
        return
    if not state.has_grace_periods or not state.can_schedule:
        requeue_after_nomination(state, before)
        return
    cycles = min(len(state.queue), _BINDING_CYCLES)
    state.emit(BindingAwaited(before.key, state.now_us + cycles * state.settings.cycle_us + 1))


def confirm_binding(state: SimulationState, pod: Pod) -> None:
    state.emit(BindingAwaited(pod.key))
    requeue_after_nomination(state, replace(pod, spec=replace(pod.spec, node_name=None)))
