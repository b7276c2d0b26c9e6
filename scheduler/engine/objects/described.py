"""Tells a pod without a controller from one that is only a row in the table of `kubectl describe node`."""

from scheduler.engine.objects.base import get_controller
from scheduler.engine.objects.pods import Pod

SOURCE_KEY, DESCRIBE_SOURCE = "podium.dev/source", "kubectl-describe"
UNKNOWN_IMAGE = "unknown"
UNKNOWN_OWNER = "kubectl describe node does not show whether a controller recreates it."


def has_unknown_owner(pod: Pod) -> bool:
    if pod.annotations.get(SOURCE_KEY) != DESCRIBE_SOURCE or get_controller(pod):
        return False
    return any(container.image == UNKNOWN_IMAGE for container in pod.spec.containers or ())


def is_unmanaged(pod: Pod) -> bool:
    """Return whether the pod is known to have no controller."""
    return get_controller(pod) is None and not has_unknown_owner(pod)
