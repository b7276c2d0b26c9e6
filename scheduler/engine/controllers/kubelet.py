"""Starts pods. One becomes ready a fixed time after its binding, unless it cannot get a volume or an image."""

from collections.abc import Iterable
from typing import cast

from scheduler.engine.clock import to_rfc3339
from scheduler.engine.controllers.image_pulls import awaits_image, hold_for_image, list_failing_images, list_images
from scheduler.engine.events import EventRecorded, StartAwaited
from scheduler.engine.objects import Node, PersistentVolume, PersistentVolumeClaim, Pod
from scheduler.engine.objects.base import Manifest, get_key, namespace_of
from scheduler.engine.objects.nodes import is_down
from scheduler.engine.objects.pods import get_ready_condition, is_active, is_stopping
from scheduler.engine.state.attachments import ClaimUsers, SharedClaim, describe_conflict
from scheduler.engine.state.disruption import sync_simulated_budgets
from scheduler.engine.state.listing import is_missing
from scheduler.engine.state.objects import patch
from scheduler.engine.state.state import SimulationState
from scheduler.engine.volumes.claims import is_bound, iter_claim_names
from scheduler.engine.volumes.provisioner import volume_name

_ATTACH_FAILED = "FailedAttachVolume"
MOUNT_FAILED = "FailedMount"
VOLUME_FAILURES = (_ATTACH_FAILED, MOUNT_FAILED)
NO_CONTAINER_STATES = dict.fromkeys(("initContainerStatuses", "containerStatuses"))
_SCHEDULED = {"type": "PodScheduled", "status": "True"}


def mark_ready(state: SimulationState, pod: Pod) -> None:
    """Make the pod ready. What a real kubelet reported of its containers while they started no longer holds."""
    is_reported = pod.status is not None and (pod.status.phase == "Pending" or _has_unready_container(pod))
    started = {"phase": "Running", **NO_CONTAINER_STATES} if is_reported else {}
    patch(state, "Pod", pod, {"status": started | _build_readiness(state)})


def _has_unready_container(pod: Pod) -> bool:
    return any(not container.ready for container in (pod.status and pod.status.container_statuses) or ())


def _build_readiness(state: SimulationState) -> Manifest:
    ready = {"type": "Ready", "status": "True", "lastTransitionTime": to_rfc3339(state.now_us)}
    return {"conditions": [dict(_SCHEDULED), ready]}


def start_pod(state: SimulationState, pod: Pod) -> None:
    if awaits_claim(pod) and hold_for_claim(state, pod):
        return
    if awaits_volume(pod) and hold_for_volume(state, pod):
        return
    if not hold_for_image(state, pod):
        mark_ready(state, pod)


def resume_start(state: SimulationState, pod: Pod) -> None:
    """Go on with a pod that a real kubelet is starting. It is ready at once if the controllers are off."""
    if hold_for_claim(state, pod) or hold_for_volume(state, pod):
        return
    if state.settings.controllers:
        state.emit(StartAwaited(pod.key, state.now_us + max(state.settings.ready_us, 1)))
    else:
        start_pod(state, pod)


def start_assigned_pod(state: SimulationState, pod: Pod) -> None:
    """Start a new pod whose `spec.nodeName` bypasses the scheduler."""
    node = state.cluster.get("Node", "", pod.node_name)
    if not isinstance(node, Node) or is_down(node):
        return
    patch(state, "Pod", pod, {"status": {"phase": "Running", "startTime": to_rfc3339(state.now_us)}})
    if not hold_new_pod(state, state.pods[pod.key]):
        mark_ready(state, state.pods[pod.key])


def hold_new_pod(state: SimulationState, pod: Pod) -> bool:
    """Keep a pod that has just got its node unready for a volume, or else an image. Return whether that is so."""
    return hold_for_volume(state, pod) or awaits_claim(pod) or hold_for_image(state, pod)


def pull_new_images(state: SimulationState, old: Pod | None, pod: Pod) -> None:
    """Act on the images of a pod that a user has created on a node, or has changed there."""
    if not _has_kubelet(state, pod) or awaits_volume(pod) or awaits_claim(pod):
        return
    earlier = list_images(old) if old and old.node_name else []
    if earlier == list_images(pod):
        return
    if awaits_image(pod):
        if not hold_for_image(state, pod):
            _start_pulled_pod(state, pod)
    elif hold_for_image(state, pod, running=earlier):
        sync_simulated_budgets(state, namespace_of(pod))


def retry_pulls(state: SimulationState, pods: Iterable[Pod]) -> None:
    """Start those of the pods whose images no longer fail."""
    for pod in list(filter(awaits_image, pods)):
        if _has_kubelet(state, pod) and not list_failing_images(state, pod):
            _start_pulled_pod(state, pod)


def _has_kubelet(state: SimulationState, pod: Pod) -> bool:
    node = state.cluster.get("Node", "", pod.node_name)
    return is_active(pod) and isinstance(node, Node) and not is_down(node)


def _start_pulled_pod(state: SimulationState, pod: Pod) -> None:
    patch(state, "Pod", pod, {"status": {"phase": "Running", **NO_CONTAINER_STATES, **_build_readiness(state)}})
    sync_simulated_budgets(state, namespace_of(pod))


def hold_for_volume(state: SimulationState, pod: Pod) -> bool:
    """Keep a pod with a node unready if it certainly cannot attach a volume. Return whether that is so."""
    for shared in list_volume_conflicts(state, pod):
        if awaits_volume(pod) or _is_certain(state, shared):
            message = describe_conflict(shared.claim, shared.other.key)
            _hold_pod(state, pod, _ATTACH_FAILED, message)
            return True
    return False


def hold_for_claim(state: SimulationState, pod: Pod) -> bool:
    """Keep a pod with a node unready if one of its claims is missing or unbound. Return whether that is so."""
    if message := _describe_unusable_claim(state, pod):
        _hold_pod(state, pod, MOUNT_FAILED, message)
    return bool(message)


def _hold_pod(state: SimulationState, pod: Pod, reason: str, message: str) -> None:
    state.emit(EventRecorded(*get_key("Pod", pod), "Warning", reason, message))
    unready = {"type": "Ready", "status": "False", "reason": reason}
    patch(state, "Pod", pod, {"status": {"conditions": [dict(_SCHEDULED), unready]}})


def _describe_unusable_claim(state: SimulationState, pod: Pod) -> str:
    """A claim that is absent may only be missing from the input."""
    namespace = namespace_of(pod)
    for name, _ in iter_claim_names(pod):
        claim = state.cluster.get("PersistentVolumeClaim", namespace, name)
        if isinstance(claim, PersistentVolumeClaim):
            problem = "" if is_bound(claim) else "PVC is not bound"
        else:
            problem = "PVC not found" if is_missing(state, "PersistentVolumeClaim", namespace, name) else ""
        if problem:
            return f"Unable to attach or mount volumes: error processing PVC {namespace}/{name}: {problem}"
    return ""


def awaits_claim(pod: Pod) -> bool:
    ready = get_ready_condition(pod) if pod.spec.volumes else None
    return ready is not None and ready.reason == MOUNT_FAILED


def awaits_volume(pod: Pod) -> bool:
    ready = get_ready_condition(pod) if pod.spec.volumes else None
    return ready is not None and ready.reason == _ATTACH_FAILED


def list_volume_conflicts(state: SimulationState, pod: Pod) -> list[SharedClaim]:
    """Return the pods on other nodes that may have one of this pod's volumes attached. Needs controllers."""
    if not pod.spec.volumes or state.owners is None:
        return []
    shared_claims = ClaimUsers(state, state.owners.claim_users).find_shared(pod)
    return [shared for shared in shared_claims if shared.is_conflict and not awaits_volume(shared.other)]


def _is_certain(state: SimulationState, shared: SharedClaim) -> bool:
    """Return whether the input shows that the volume needs attaching, and that its user is not about to end."""
    if shared.other.is_terminating and not is_stopping(shared.other):
        return False
    claim = state.cluster.get("PersistentVolumeClaim", namespace_of(shared.pod), shared.claim)
    name = cast(PersistentVolumeClaim, claim).spec.volume_name or ""
    volume = cast(PersistentVolume, state.cluster.get("PersistentVolume", "", name))
    is_simulated = name == volume_name(cast(PersistentVolumeClaim, claim)) and not volume.metadata.creation_timestamp
    return not is_simulated or bool(state.cluster.get("CSIDriver", "", str((volume.spec.csi or {}).get("driver"))))
