"""Keeps a bound pod waiting if one of its images is malformed, or its namespace says that it does not start."""

from collections.abc import Collection
from functools import lru_cache

from scheduler.engine.clock import to_rfc3339
from scheduler.engine.events import EventRecorded
from scheduler.engine.objects import Pod
from scheduler.engine.objects.base import Manifest, get_key, namespace_of
from scheduler.engine.objects.pods import Container, get_ready_condition
from scheduler.engine.plugins.image_locality import normalized_image_name
from scheduler.engine.state.objects import patch
from scheduler.engine.state.state import SimulationState
from scheduler.engine.values.images import describe_malformed_image, is_malformed_image

FAILING_IMAGES = "podium.dev/failing-images"
"""A Namespace's annotation with the images that do not start in it, separated by commas or spaces."""
PULL_FAILED = "Failed"
_BACK_OFF, _MALFORMED = "ImagePullBackOff", "InvalidImageName"
_CAUSE = f"its namespace lists it in {FAILING_IMAGES}"


def awaits_image(pod: Pod) -> bool:
    """Return whether the simulation holds the pod for an image. No kubelet gives the condition Ready these reasons."""
    ready = get_ready_condition(pod)
    return ready is not None and ready.reason in (_BACK_OFF, _MALFORMED)


def list_images(pod: Pod) -> list[str]:
    return [container.image or "" for container in (*(pod.spec.init_containers or ()), *(pod.spec.containers or ()))]


def list_failing_images(state: SimulationState, pod: Pod) -> list[str]:
    namespace = state.cluster.get("Namespace", "", namespace_of(pod))
    if namespace is None or not (listed := namespace.annotations.get(FAILING_IMAGES)):
        return list(filter(is_malformed_image, list_images(pod)))
    images = _parse_images(listed)
    return [image for image in list_images(pod) if is_malformed_image(image) or _normalize_image(image) in images]


@lru_cache(maxsize=16)  # each pod of a namespace has the same text
def _parse_images(text: str) -> frozenset[str]:
    return frozenset(map(_normalize_image, text.replace(",", " ").split()))


def _normalize_image(image: str) -> str:
    return normalized_image_name(image.removeprefix("docker.io/").removeprefix("library/"))


def hold_for_image(state: SimulationState, pod: Pod, running: Collection[str] = ()) -> bool:
    """Keep a pod with a node unready if an image fails that is not `running` already. Return whether that is so."""
    failing = [image for image in list_failing_images(state, pod) if image not in running]
    if not failing:
        return False
    reason, message = _describe_failure(failing[0], "Failed to pull")
    state.emit(EventRecorded(*get_key("Pod", pod), "Warning", PULL_FAILED, message))
    unready = {"type": "Ready", "status": "False", "reason": reason, "lastTransitionTime": to_rfc3339(state.now_us)}
    status = {
        "phase": "Running" if running else "Pending",
        "conditions": [{"type": "PodScheduled", "status": "True"}, unready],
    }
    patch(state, "Pod", pod, {"status": status | _describe_containers(pod, failing)})
    return True


def explain_failed_pull(pod: Pod) -> str:
    """Return why the pod waits for an image, or ""."""
    if not awaits_image(pod):
        return ""
    malformed = next(filter(is_malformed_image, list_images(pod)), "")
    return f"An image of {pod.key} does not start: {describe_malformed_image(malformed) if malformed else _CAUSE}."


def _describe_failure(image: str, action: str) -> tuple[str, str]:
    """Return the reason and the message of a container whose image fails."""
    if is_malformed_image(image):
        return _MALFORMED, f'Failed to apply default image tag "{image[:200]}": invalid reference format'
    return _BACK_OFF, f'{action} image "{image}": {_CAUSE}'


def _describe_containers(pod: Pod, failing: list[str]) -> Manifest:
    """An init container that fails holds up all later containers. Any other holds up none."""
    initializers, is_held = [], False
    for container in pod.spec.init_containers or ():
        initializers.append(_describe_container(container, failing, is_held=is_held, ends=not container.restart_policy))
        is_held |= container.image in failing
    others = [_describe_container(item, failing, is_held=is_held, ends=False) for item in pod.spec.containers or ()]
    return {"initContainerStatuses": initializers or None, "containerStatuses": others}


def _describe_container(container: Container, failing: list[str], *, is_held: bool, ends: bool) -> Manifest:
    current: Manifest = {"running": {}}
    if is_held:
        current = {"waiting": {"reason": "PodInitializing"}}
    elif container.image in failing:
        reason, message = _describe_failure(container.image or "", "Back-off pulling")
        current = {"waiting": {"reason": reason, "message": message}}
    elif ends:
        current = {"terminated": {"exitCode": 0, "reason": "Completed"}}
    names = {"name": container.name, "image": container.image or ""}
    return names | {"state": current, "ready": "waiting" not in current, "started": "running" in current}
