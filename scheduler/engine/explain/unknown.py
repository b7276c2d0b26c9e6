"""Cases in which the result of a cycle says nothing about the real cluster."""

from collections.abc import Iterable

from scheduler.engine.cycle.schedule_one import Cycle
from scheduler.engine.framework.reasons import ReasonCode, decode_reason
from scheduler.engine.objects import KubernetesObject

SOURCE_KEY, DESCRIBE_SOURCE = "podium.dev/source", "kubectl-describe"
DESCRIBE_OMITS = "kubectl describe omits fields that decide scheduling, such as affinity"


def has_described(objects: Iterable[KubernetesObject]) -> bool:
    """Whether any of these objects was read from `kubectl describe` text."""
    return any(one.annotations.get(SOURCE_KEY) == DESCRIBE_SOURCE for one in objects)


def uses_described(cycle: Cycle) -> bool:
    return has_described((cycle.pod.pod, *cycle.snapshot.columns.nodes))


def is_unsupported(message: str) -> bool:
    """Whether a failure message holds Podium's own words, which must not be shown as kube-scheduler's."""
    is_from_old_log = "not modelled by this simulator" in message
    return is_from_old_log or decode_reason(message).code is ReasonCode.NOT_SIMULATED
