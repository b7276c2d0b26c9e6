"""Detects when a cycle's result may not hold in the real cluster: incomplete input or an unsimulated feature."""

from collections.abc import Iterable

import numpy as np

from scheduler.engine.cluster.nodes import Nodes
from scheduler.engine.cycle.schedule_one import Cycle
from scheduler.engine.framework.reasons import ReasonCode, decode_reason
from scheduler.engine.objects import KubernetesObject
from scheduler.engine.objects.described import DESCRIBE_SOURCE as DESCRIBE_SOURCE
from scheduler.engine.objects.described import SOURCE_KEY as SOURCE_KEY
from scheduler.engine.values.arrays import BoolArray

DESCRIBE_OMITS = "kubectl describe omits fields that decide scheduling, such as affinity"


def has_described(objects: Iterable[KubernetesObject]) -> bool:
    """Return whether any of these objects was imported from `kubectl describe` output."""
    return any(map(is_described, objects))


def is_described(value: KubernetesObject) -> bool:
    return value.annotations.get(SOURCE_KEY) == DESCRIBE_SOURCE


def uses_described(cycle: Cycle) -> bool:
    columns = cycle.snapshot.columns
    if columns.memo is None:
        return has_described((cycle.pod.pod, *columns.nodes))
    return has_described([cycle.pod.pod]) or bool(
        columns.memo.get_or_compute(SOURCE_KEY, "node", _mark_described).any()
    )


def _mark_described(nodes: Nodes) -> BoolArray:
    return np.array([has_described([node]) for node in nodes.columns.node_objects(nodes.rows)], np.bool_)


def is_unsupported(message: str) -> bool:
    """Return whether a logged message reports a feature that is not simulated.

    When the Cycle is available, use its `unsupported_feature` instead.
    """
    is_from_old_log = "not modelled by this simulator" in message
    return is_from_old_log or decode_reason(message).code is ReasonCode.NOT_SIMULATED
