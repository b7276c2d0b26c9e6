"""Graceful deletion: a running pod is Terminating, and holds its room, until its grace period ends.

Source: v1.34.1 pkg/registry/core/pod/strategy.go, CheckGracefulDelete; pkg/controller/podgc.
"""

from collections.abc import Iterable
from typing import Any

from scheduler.engine.admission.admission import assign_identity
from scheduler.engine.clock import LATEST_US, SECOND_US, format_second, parse_time, to_rfc3339
from scheduler.engine.commands import OWN_GRACE_PERIOD, AddObject
from scheduler.engine.errors import Invalid
from scheduler.engine.events import EventRecorded
from scheduler.engine.objects import KubernetesObject, ObjectKey, Pod, kind_of, merge_patch
from scheduler.engine.objects.base import Manifest, get_controller, get_key, namespace_of
from scheduler.engine.objects.nodes import is_down
from scheduler.engine.objects.patch import reset_pod
from scheduler.engine.objects.pods import (
    COPIED,
    DELETED_BY,
    DELETION_CAUSE,
    LEFT_TO_CONTROLLER,
    PodCondition,
    build_condition_patch,
    is_active,
    is_node_bound,
    is_static,
    is_stopping,
)
from scheduler.engine.state import objects
from scheduler.engine.state.disruption import sync_simulated_budgets
from scheduler.engine.state.evictions import plan_replacement
from scheduler.engine.state.finalizers import has_stopped, mark_resumed
from scheduler.engine.state.job_failures import count_job_failure
from scheduler.engine.state.node_conditions import is_out_of_service, measure_toleration
from scheduler.engine.state.operator_pods import find_pod_operator, is_stateful
from scheduler.engine.state.owners import controller_of, is_orphan
from scheduler.engine.state.policies import explain_copy_refusal
from scheduler.engine.state.removal import Hold, collect_garbage, remove, remove_ephemeral_claims
from scheduler.engine.state.state import SimulationState
from scheduler.engine.state.stopping import (
    get_grace_seconds,
    get_pod_node,
    is_cut_off,
    is_deletion_overdue,
    is_orphaned,
)

_CASCADES = ("owner deleted", "namespace deleted")
_DISRUPTIONS = {"preempted": "PreemptionByScheduler", "evicted": "EvictionByEvictionAPI"}


def check_grace_seconds(seconds: int) -> None:
    """Raise Invalid unless this is a grace period that a request may have."""
    if seconds < OWN_GRACE_PERIOD:
        raise Invalid("must be a number of seconds, or -1 for each pod's own", "grace_seconds")


def delete_gracefully(
    state: SimulationState,
    key: ObjectKey,
    cause: str = "",
    by: str = "",
    seconds: int = OWN_GRACE_PERIOD,
    reason: str = "",
    *,
    is_immediate: bool = False,
) -> None:
    """Delete an object as `remove` does, but leave the running pods Terminating for `seconds`.

    `reason` is that of their DisruptionTarget condition, if it does not follow from `cause`. Raises Refused.
    """
    takes_time = _takes_time(state, seconds)
    target = state.cluster.get(*key)
    remove(state, *key, cause, by, hold=_build_hold(state, seconds, reason), is_immediate=is_immediate)
    if not isinstance(target, Pod) or has_stopped(target):
        return
    if is_active(target) or is_stopping(target):
        ends = (remaining := state.pod(target.key)) is None or has_stopped(remaining)
        count_job_failure(state, target, cause, by, begins=is_active(target), ends=ends)
    remaining = state.pod(target.key)
    if is_active(target) and (takes_time or remaining):
        sync_simulated_budgets(state, key[1])
        if remaining and cause == "evicted" and is_cut_off(state, remaining):
            replace_lost_pod(state, remaining)


def collect_gracefully(state: SimulationState, key: ObjectKey, owner: ObjectKey) -> None:
    """Collect an object whose owner was deleted earlier, and leave the running pods Terminating."""
    collect_garbage(state, [(key, owner)], _build_hold(state, OWN_GRACE_PERIOD))
    if key[0] == "Pod":
        sync_simulated_budgets(state, key[1])


def _takes_time(state: SimulationState, seconds: int) -> bool:
    """Return whether a deletion with this grace period leaves a pod on a ready node Terminating."""
    return seconds > 0 or (seconds == OWN_GRACE_PERIOD and state.has_grace_periods)


def _build_hold(state: SimulationState, seconds: int, reason: str = "") -> Hold | None:
    """Return the function that leaves a running pod Terminating for `seconds`, or None for a forced deletion."""
    if not seconds:
        return None

    def hold(pod: Pod, cause: str, by: str) -> bool:
        node = get_pod_node(state, pod)
        if pod.is_finished or (is_out_of_service(node) if node else not is_orphaned(state, pod)):
            return False
        if node is None or not is_down(node):  # a real cluster's pod may have been forced off already
            is_awaited = _takes_time(state, seconds) and pod.metadata.deletion_grace_period_seconds != 0
        elif is_cut_off(state, pod):
            is_awaited = True
        elif is_deletion_overdue(state, pod):  # marking it would stop it, which its kubelet has failed to do
            return True
        else:
            is_awaited = seconds > 0 or state.has_grace_periods
        if period := is_awaited and (seconds if seconds > 0 else get_grace_seconds(pod)):
            _mark_terminating(state, pod, period, cause, by, reason)
        return bool(period)

    return hold


def _mark_terminating(state: SimulationState, pod: Pod, seconds: int, cause: str, by: str, reason: str = "") -> None:
    """Start the pod's grace period. A second deletion can shorten it, but not extend it."""
    fields: dict[str, Any] = {"metadata": {}}
    end_us = min(state.now_us + seconds * SECOND_US, LATEST_US)
    earlier_us = parse_time(pod.metadata.deletion_timestamp)
    if earlier_us is None or end_us < earlier_us:
        fields["metadata"] = {"deletionTimestamp": to_rfc3339(end_us), "deletionGracePeriodSeconds": seconds}
    if fields["metadata"] or not is_stopping(pod) or cause in _CASCADES:
        fields["metadata"]["annotations"] = {DELETION_CAUSE: cause, DELETED_BY: by}
    if cause in _DISRUPTIONS and not pod.is_terminating and not state.settings.behavior.is_classic:
        now = to_rfc3339(state.now_us)
        target = PodCondition("DisruptionTarget", "True", reason or _DISRUPTIONS[cause], last_transition_time=now)
        fields |= build_condition_patch(pod, target)
    if fields["metadata"]:
        objects.patch(state, "Pod", pod, fields)


def resume_stop(state: SimulationState, pod: Pod) -> None:
    """Let a pod that a real cluster has deleted stop at the end of its grace period. Remove one that has stopped."""
    mark_resumed(state, "Pod", pod)
    if has_stopped(pod := state.pods[pod.key]):
        remove_stopped_pod(state, pod)


def keep_deletion(manifest: Manifest, old: KubernetesObject) -> Manifest:
    """Return the update of a Terminating object with the fields of its deletion, which no update can take back."""
    metadata = {
        "deletionTimestamp": old.metadata.deletion_timestamp,
        "deletionGracePeriodSeconds": old.metadata.deletion_grace_period_seconds,
        "annotations": {name: old.annotations.get(name) for name in (DELETION_CAUSE, DELETED_BY)},
    }
    return merge_patch(manifest, {"metadata": metadata})


def track_stop(state: SimulationState, pod: Pod) -> None:
    """Set or clear the timer at which the pod stops. This runs while events are applied, and emits none."""
    timers = state.node_timers
    timers.stops.remove(pod.key)
    if not is_stopping(pod) or has_stopped(pod):
        return
    if is_orphaned(state, pod):  # no kubelet is left to confirm the stop
        timers.stops.mark(pod.key, timers.evictions.get_due_us(pod.key) or 0)
        return
    timers.evictions.remove(pod.key)
    if pod.annotations[DELETION_CAUSE] != "evicted":
        timers.repeating.discard(pod.key)
    end_us = parse_time(pod.metadata.deletion_timestamp)
    if end_us is not None and not is_cut_off(state, pod):
        timers.stops.mark(pod.key, min(max(end_us, state.now_us + 1), LATEST_US))


def has_cut_off_pod(state: SimulationState, owner: ObjectKey) -> bool:
    """Return whether one of the controller's pods is Terminating on an unreachable node."""
    pods = objects.iterate_controlled_pods(state, owner)
    return any(pod.is_terminating and is_cut_off(state, pod) for pod in pods)


def remove_stopped_pod(state: SimulationState, pod: Pod) -> None:
    """Remove a Terminating pod. If it was displaced and its controller is not simulated, create it again."""
    cause, by = pod.annotations.get(DELETION_CAUSE, ""), pod.annotations.get(DELETED_BY, "")
    is_replaced = f"{namespace_of(pod)}/{_name_replacement(pod)}" in state.pods
    copy = None if is_replaced else _copy_for_requeue(state, pod, cause)
    remove(state, *get_key("Pod", pod), cause, by, hold=_build_hold(state, OWN_GRACE_PERIOD), has_stopped=True)
    if not has_stopped(pod):
        count_job_failure(state, pod, cause, by, begins=False, ends=True)
    if copy is not None and pod.key not in state.pods:
        recreate_pod(state, pod, copy)


def _copy_for_requeue(state: SimulationState, pod: Pod, cause: str = "evicted") -> Manifest | None:
    """Return the manifest with which a pod comes back if its controller is not simulated, or else None."""
    is_displaced = cause == "evicted" or (cause == "preempted" and find_pod_operator(pod))
    if not is_displaced or plan_replacement(state, pod).fate != "requeued":
        return None
    if not is_node_bound(pod):
        return _copy_pod(state, pod)
    node = get_pod_node(state, pod)
    if is_static(pod) or controller_of(pod) or node is None or measure_toleration(pod, node.taints) is not None:
        return None
    return merge_patch(_copy_pod(state, pod), {"spec": {"nodeName": node.name}})  # of another group's DaemonSet


def _copy_pod(state: SimulationState, pod: Pod) -> Manifest:
    return reset_pod({"apiVersion": "v1", **state.get_manifest(get_key("Pod", pod))})


def recreate_pod(state: SimulationState, pod: Pod, copy: Manifest) -> None:
    """Add the copy of a pod, in place of its controller, unless the API server would refuse it."""
    if refusal := explain_copy_refusal(state, pod):
        state.emit(EventRecorded(*get_key("Pod", pod), "Warning", "FailedCreate", f"Error creating: {refusal}"))
        return
    if pod.key not in state.pods:
        remove_ephemeral_claims(state, pod)
    timestamp = format_second(state.now_us)
    objects.add(state, AddObject("Pod", assign_identity("Pod", mark_copy(pod, copy), timestamp)))
    state.create_claims(state.pods[f"{namespace_of(pod)}/{copy['metadata']['name']}"])


def mark_copy(pod: Pod, copy: Manifest) -> Manifest:
    """Return the copy of a pod, marked if Podium knows nothing of its kind of controller."""
    if controller_of(pod) or find_pod_operator(pod):
        return copy
    return merge_patch(copy, {"metadata": {"annotations": {COPIED: "true"}}})


def replace_lost_pod(state: SimulationState, pod: Pod) -> None:
    """Add a copy beside a pod that stays Terminating on a lost node, if no simulated controller can replace it."""
    owner = controller_of(pod)
    if owner is not None and owner not in state.ignored_workloads and state.cluster.get(*owner):
        return
    if is_orphan(pod) or is_node_bound(pod) or is_stateful(pod):
        return
    name = _name_replacement(pod)
    if state.cluster.get("Pod", namespace_of(pod), name) is None:
        recreate_pod(state, pod, merge_patch(_copy_pod(state, pod), {"metadata": {"name": name}}))


def _name_replacement(pod: Pod) -> str:
    return f"{pod.name[:240]}-replacement"


def preempt_pod(state: SimulationState, pod: Pod, preemptor: str, seconds: int = OWN_GRACE_PERIOD) -> None:
    copy = None if pod.is_terminating else _copy_for_requeue(state, pod, "preempted")
    delete_gracefully(state, get_key("Pod", pod), "preempted", preemptor, seconds)
    if copy is not None and pod.key not in state.pods:
        recreate_pod(state, pod, copy)


def leave_to_controllers(state: SimulationState, pods: Iterable[Pod]) -> None:
    """Note on the pods whose controllers have yet to start that those replace them, so that they get no copy."""
    for pod in () if state.settings.controllers else pods:
        if LEFT_TO_CONTROLLER not in pod.annotations and objects.has_simulated_controller(state, pod):
            objects.patch(state, "Pod", pod, {"metadata": {"annotations": {LEFT_TO_CONTROLLER: "true"}}})


def evict_pods(state: SimulationState, pods: list[Pod], seconds: int, reason: str = "") -> None:
    """Evict the pods from their nodes. Those whose controller is not simulated come back once they are gone."""
    copies = [(pod, _copy_for_requeue(state, pod)) for pod in pods if not pod.is_terminating]
    owners = {pod.key: _find_stored_controller(state, pod) for pod, copy in copies if copy is not None}
    for pod in pods:
        if pod.key not in state.pods:  # another of them owned it
            continue
        if not is_stopping(pod):
            delete_gracefully(state, get_key("Pod", pod), "evicted", pod.node_name, seconds, reason)
        elif not seconds:
            remove_stopped_pod(state, pod)
    ownerless = {key for key, owner in owners.items() if owner and state.cluster.get(*owner) is None}
    for pod, copy in copies:
        if copy is not None and pod.key not in state.pods and pod.key not in ownerless:
            recreate_pod(state, pod, copy)


def _find_stored_controller(state: SimulationState, pod: Pod) -> ObjectKey | None:
    controller = get_controller(pod)
    key = controller and (kind_of(controller.api_version, controller.kind), namespace_of(pod), controller.name)
    return key if key and state.cluster.get(*key) else None


def list_awaited_pods(state: SimulationState, pod: Pod) -> list[Pod]:
    """Return the Terminating pods of lower priority on the node that a preemptor is nominated for."""
    if pod.node_name or not pod.nominated_node_name:
        return []
    others = (info.pod for info in state.cluster.pods_on(pod.nominated_node_name))
    return sorted(
        (other for other in others if other.is_terminating and other.priority < pod.priority),
        key=lambda other: other.key,
    )
