"""Records the attempts of a mirrored cluster's scheduler, or of the user's own, as cycles."""

from msgspec.structs import replace

from scheduler.engine.commands import RecordBinding, RecordFailure
from scheduler.engine.controllers.kubelet import hold_for_claim
from scheduler.engine.controllers.kubelet_admission import find_rejection, make_room, reject_pod
from scheduler.engine.controllers.node_lifecycle import hold_for_node
from scheduler.engine.cycle.decision import Decision
from scheduler.engine.errors import Refused
from scheduler.engine.events import (
    CycleFinished,
    CycleStarted,
    KubeletRejection,
    ObjectPatched,
    Observation,
    PodMoved,
    PodUnqueued,
    QueueAttempts,
)
from scheduler.engine.framework.cluster_event import ASSIGNED_POD_ADD, ATTEMPT_FAILURE, POD_ADD
from scheduler.engine.framework.reasons import decode_fit_error
from scheduler.engine.objects import Pod
from scheduler.engine.objects.base import get_key
from scheduler.engine.queue.entry import ACTIVE, ERROR_BACKOFF, IN_FLIGHT, NOWHERE, UNSCHEDULABLE
from scheduler.engine.runtime.diagnosis import read_rejections
from scheduler.engine.simulation import cycles
from scheduler.engine.simulation.comparison import compare_binding
from scheduler.engine.state.bindings import end_nomination
from scheduler.engine.state.moves import OBSERVED
from scheduler.engine.state.owner_chains import find_top_owner
from scheduler.engine.state.state import SimulationState


def record_binding(state: SimulationState, command: RecordBinding) -> None:
    """Raises Refused unless the pod is pending and no cycle is open."""
    pod = _begin_cycle(state, command)
    is_own = command.scheduler is not None
    is_concurrent = command.is_concurrent or (not is_own and len(state.queue.active) > 0)
    decision, observation = compare_binding(
        state, command.node, is_concurrent=is_concurrent, in_gap=command.in_gap, is_own=is_own
    )
    if is_own:
        _finish_own_binding(state, pod, decision, replace(observation, scheduler=command.scheduler))
    else:
        state.emit(CycleFinished(state.last_cycle, pod.key, decision.to_data(), observation=observation))


def record_failure(state: SimulationState, command: RecordFailure) -> None:
    """Raises as `record_binding` does. In a mirror, the pod then waits where its scheduler probably holds it."""
    pod = _begin_cycle(state, command)
    queued, decision = state.queue.get(pod.key), _read_failure(command)
    assert queued is not None
    observation = Observation("failed", scheduler=command.scheduler)
    state.emit(CycleFinished(state.last_cycle, pod.key, decision.to_data(), observation=observation))
    if command.scheduler is not None:
        state.emit(PodUnqueued(pod.key, IN_FLIGHT))
        return
    entry = replace(
        queued.entry,
        timestamp_us=state.now_us,
        unschedulable_plugins=decision.unschedulable_plugins,
        unschedulable_count=queued.entry.unschedulable_count + (not command.is_error),
        consecutive_errors=queued.entry.consecutive_errors + 1 if command.is_error else 0,
    )
    entry = replace(entry, backoff_expiry_us=state.queue.backoff.expiry_us(state.now_us, entry.failures))
    target = ERROR_BACKOFF if command.is_error else UNSCHEDULABLE
    state.emit(PodMoved(pod.key, IN_FLIGHT, target, ATTEMPT_FAILURE, "", entry))


def activate_observed_pod(state: SimulationState, pod: Pod) -> None:
    """Move a pod to ActiveQ, whatever Podium's own plugins say."""
    queued = state.queue.get(pod.key)
    if queued is None:
        state.emit(PodMoved(pod.key, NOWHERE, ACTIVE, POD_ADD, "", QueueAttempts(state.now_us, 0, state.now_us)))
    elif queued.place != ACTIVE:
        entry = replace(queued.entry, gating_plugin="", unschedulable_plugins=())
        state.emit(PodMoved(pod.key, queued.place, ACTIVE, OBSERVED, "", entry))


def _begin_cycle(state: SimulationState, command: RecordBinding | RecordFailure) -> Pod:
    pod = state.pods.get(command.pod)
    if pod is None or pod.node_name:
        raise Refused(f"Pod {command.pod} is not waiting for a node.")
    if state.open_cycle is not None:
        raise Refused(f"Cycle {state.open_cycle.number} is not finished.")
    if command.scheduler is not None and state.queue.get(pod.key) is None:
        state.emit(CycleStarted(state.last_cycle + 1, pod.key, command.attempt, NOWHERE))
        return pod
    activate_observed_pod(state, pod)
    queued = state.queue.get_queued(pod.key)
    assert queued is not None
    state.emit(CycleStarted(state.last_cycle + 1, pod.key, queued.entry.attempts + 1, ACTIVE))
    return pod


def _read_failure(command: RecordFailure) -> Decision:
    nodes = decode_fit_error(command.message).node_count or 0
    is_free_text = command.scheduler is not None and not nodes
    rejections = () if command.is_error or is_free_text else read_rejections(command.message)
    plugins = {rejection.plugin for rejection in rejections}
    return Decision(
        "error" if command.is_error else "unschedulable",
        evaluated=nodes,
        node_count=nodes,
        message=command.message,
        refusals=rejections,
        # If any reason has an unknown plugin, name none, so that in a branch any cluster event requeues the pod.
        unschedulable_plugins=() if "" in plugins else tuple(sorted(plugins)),
    )


def _finish_own_binding(state: SimulationState, pod: Pod, decision: Decision, observation: Observation) -> None:
    key = get_key("Pod", pod)
    if pod.status is not None and (pod.status.conditions or pod.nominated_node_name):
        # After the binding, a patch of the conditions would cancel the pod's start.
        state.emit(ObjectPatched(*key, {"status": {"conditions": None, "nominatedNodeName": None}}))
    if rejection := find_rejection(state, pod, decision.node):
        observation = replace(observation, rejection=KubeletRejection(rejection.reason, find_top_owner(state, key)))
    decision = replace(decision, next_start_index=state.start_index)
    state.emit(CycleFinished(state.last_cycle, pod.key, decision.to_data(), observation=observation))
    if rejection:
        reject_pod(state, state.pods[pod.key], rejection)
    else:
        make_room(state, state.pods[pod.key])
        state.control.move_all(ASSIGNED_POD_ADD, None, state.pods[pod.key])
        if not hold_for_claim(state, state.pods[pod.key]):
            hold_for_node(state, state.pods[pod.key])
        cycles.follow_binding(state, pod.key)
    end_nomination(state, pod)
