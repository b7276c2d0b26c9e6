"""The rules of the node controllers: a condition's taints, the pace of tainting, and how long a pod tolerates it.

Source: v1.34.1 pkg/controller/{nodelifecycle,tainteviction} and kube-controller-manager's default flags.
"""

from collections import Counter
from collections.abc import Container, Iterable, Mapping
from typing import NamedTuple

from scheduler.engine.clock import parse_time
from scheduler.engine.cluster.state import ClusterState
from scheduler.engine.formatting import count
from scheduler.engine.objects import Node, Pod, Taint
from scheduler.engine.objects.nodes import get_readiness, is_down
from scheduler.engine.values.defaults import DEFAULT_TOLERATION_SECONDS
from scheduler.engine.values.taints import NO_EXECUTE, NO_SCHEDULE, UNSCHEDULABLE_TAINT, tolerates
from scheduler.engine.volumes.zones import OLD_REGION, REGION, get_zone

UNREACHABLE = "node.kubernetes.io/unreachable"
OUT_OF_SERVICE = "node.kubernetes.io/out-of-service"
UNREADY_TAINTS = {"False": "node.kubernetes.io/not-ready", "Unknown": UNREACHABLE}
"""The key of a node's taints, by the status of its Ready condition."""
NODE_SECONDS, SLOW_NODE_SECONDS = 10, 100  # --node-eviction-rate and --secondary-node-eviction-rate, inverted
UNHEALTHY_SHARE, LARGE_ZONE_NODES = 0.55, 50  # --unhealthy-zone-threshold, --large-cluster-size-threshold
EVICTIONS_STOP = (
    f"From 55% of at most {LARGE_ZONE_NODES} nodes, the node controller stops evicting, so its pods are not replaced."
)
_EXCLUDED = "node.kubernetes.io/exclude-disruption"
_CORDONED = "spec.unschedulable"
_CAUSES = {
    **{key: ("Ready", status) for status, key in UNREADY_TAINTS.items()},
    "node.kubernetes.io/memory-pressure": ("MemoryPressure", "True"),
    "node.kubernetes.io/disk-pressure": ("DiskPressure", "True"),
    "node.kubernetes.io/pid-pressure": ("PIDPressure", "True"),
    "node.kubernetes.io/network-unavailable": ("NetworkUnavailable", "True"),
    UNSCHEDULABLE_TAINT.key: (_CORDONED, "True"),
}


def derive_taints(old: Node, new: Node) -> list[Taint]:
    """Return the taints of a changed node, once the node controller has matched them with its conditions.

    It leaves a taint alone if the change touches neither that nor its condition, or if the node has no such condition.
    The NoExecute taint of an unready node is only kept here. `ZoneHealth` says when one is added.
    """
    before, after, taints = _read_conditions(old), _read_conditions(new), list(new.taints)
    for key, (condition, status) in _CAUSES.items():
        if condition not in before and condition not in after:
            continue
        effects = (NO_SCHEDULE, NO_EXECUTE) if condition == "Ready" else (NO_SCHEDULE,)
        had, has = (_select_taints(node, key, effects) for node in (old, new))
        if before.get(condition) == after.get(condition) and had.keys() == has.keys():
            continue
        if after.get(condition) == status:
            wanted = {NO_SCHEDULE: Taint(key, effect=NO_SCHEDULE)} | had
            taints += [taint for effect, taint in wanted.items() if effect not in has]
        else:
            taints = [taint for taint in taints if taint not in has.values()]
    key = UNREADY_TAINTS.get(after.get("Ready", ""), "")
    earlier = find_unready_taint(old.taints)
    if key and earlier and not find_unready_taint(taints):  # not-ready and unreachable replace each other at once
        taints.append(Taint(key, effect=NO_EXECUTE, time_added=earlier.time_added))
    return taints


def _read_conditions(node: Node) -> dict[str, str]:
    statuses = {condition.type: condition.status for condition in (node.status and node.status.conditions) or ()}
    return statuses | {_CORDONED: "True"} if node.spec.unschedulable else statuses


def _select_taints(node: Node, key: str, effects: Container[str]) -> dict[str, Taint]:
    return {taint.effect: taint for taint in node.taints if taint.key == key and taint.effect in effects}


def find_unready_taint(taints: Iterable[Taint]) -> Taint | None:
    """Return the NoExecute taint that marks a node as not ready or unreachable."""
    return next(
        (taint for taint in taints if taint.effect == NO_EXECUTE and taint.key in UNREADY_TAINTS.values()), None
    )


def is_out_of_service(node: Node) -> bool:
    """Return whether the node is declared shut down, so that its Terminating pods are removed without its kubelet."""
    return any(taint.key == OUT_OF_SERVICE for taint in node.taints) and is_down(node)


def measure_toleration(pod: Pod, taints: Iterable[Taint]) -> int | None:
    """Return for how many seconds the pod may stay on a node with these taints, or None for ever."""
    limits = (_measure_one(pod, taint) for taint in taints if taint.effect == NO_EXECUTE)
    return min((max(seconds, 0) for seconds in limits if seconds is not None), default=None)


def tolerates_no_execute(pod: Pod, taints: Iterable[Taint]) -> bool:
    """Return whether the pod tolerates each NoExecute taint, for however short a time."""
    tolerations = pod.spec.tolerations or ()
    return all(
        _measure_one(pod, taint) != 0 or any(tolerates(toleration, taint) for toleration in tolerations)
        for taint in taints
        if taint.effect == NO_EXECUTE
    )


def _measure_one(pod: Pod, taint: Taint) -> int | None:
    has_default = taint.key in UNREADY_TAINTS.values()
    for toleration in pod.spec.tolerations or ():
        if tolerates(toleration, taint):
            return toleration.toleration_seconds
        if toleration.key in (None, "", taint.key) and toleration.effect in (None, "", NO_EXECUTE):
            has_default = False
    return DEFAULT_TOLERATION_SECONDS if has_default else 0


def get_zone_key(node: Node) -> tuple[str, str]:
    return node.labels.get(REGION) or node.labels.get(OLD_REGION) or "", get_zone(node)


class NodeHealth(NamedTuple):
    """What the node controller reads of a node whenever it checks them all."""

    node: Node
    zone: tuple[str, str]
    is_down: bool
    is_counted: bool  # for its zone's health
    unready_taint: Taint | None  # the NoExecute one
    tainted_us: int | None  # when it got that
    awaits_taint: bool  # whether it is unready and has its NoSchedule taint, but not yet that one


def read_node_health(cluster: ClusterState) -> Mapping[str, NodeHealth]:
    """Return the health of each node by name, in insertion order. Only changed nodes are read again."""
    return cluster.read_each("Node", _read_health)


def _read_health(kind: str, node: Node) -> NodeHealth:
    unready = find_unready_taint(node.taints)
    since_us = parse_time(unready.time_added) if unready else None
    is_counted = _EXCLUDED not in node.labels
    return NodeHealth(node, get_zone_key(node), is_down(node), is_counted, unready, since_us, awaits_taint(node))


def awaits_taint(node: Node) -> bool:
    """Return whether an unready node has its NoSchedule taint, but not yet its NoExecute taint."""
    key = UNREADY_TAINTS.get(get_readiness(node))
    return any(taint.key == key for taint in node.taints) and find_unready_taint(node.taints) is None


class ZoneHealth:
    """How many nodes of each zone are down, counting those named in `lost`."""

    def __init__(self, cluster: ClusterState, lost: Container[str] = ()) -> None:
        counted = {name: node for name, node in read_node_health(cluster).items() if node.is_counted}
        self._sizes = Counter([node.zone for node in counted.values()])
        self._down = Counter([node.zone for name, node in counted.items() if node.is_down or name in lost])
        self.is_all_down = self._sizes == self._down

    def describe(self, zone: tuple[str, str]) -> str:
        subject = f"Zone {zone[1]}" if zone[1] else "The cluster"
        return f"{subject} has {self._down[zone]} of {count(self._sizes[zone], 'node')} down."

    def find_interval(self, zone: tuple[str, str]) -> tuple[int, str]:
        """Return the seconds between two NoExecute taints in a zone, and the reason if it gets none, or else ""."""
        if self.is_all_down:
            return 0, "No node is ready, so the node controller evicts nothing."
        down, size = self._down[zone], self._sizes[zone]
        if down == size or down <= 2 or down / size < UNHEALTHY_SHARE:
            return NODE_SECONDS, ""
        if size > LARGE_ZONE_NODES:
            return SLOW_NODE_SECONDS, ""
        return 0, f"{self.describe(zone)} {EVICTIONS_STOP}"
