"""Groups pods by the workload whose controller keeps them running, and counts those that run."""

from collections.abc import Collection, Iterable
from dataclasses import dataclass, field
from typing import cast

import msgspec

from scheduler.engine.admission.admission import admit
from scheduler.engine.analysis.workloads import count_desired
from scheduler.engine.controllers.daemons import list_eligible_nodes
from scheduler.engine.controllers.making import build_pod, context_of
from scheduler.engine.errors import Invalid
from scheduler.engine.objects import Node, ObjectKey, Pod, Workload, api_kind, decode, kind_of
from scheduler.engine.objects.base import OwnerReference, get_key
from scheduler.engine.objects.pods import MIRROR
from scheduler.engine.state.disruption import is_ready
from scheduler.engine.state.owners import MANAGED, controller_of, guess_deployment
from scheduler.engine.state.state import SimulationState
from scheduler.engine.validation import validate
from scheduler.engine.workloads.daemon_template import node_of


@dataclass
class Replicas:
    """`scheduled` and `ready` count pods on working nodes. `pods` are all that are neither finished nor terminating.

    `lacking`: for DaemonSets and static pods, the nodes that should have a pod and do not.
    """

    pods: list[Pod] = field(default_factory=list)
    desired: int = 0
    scheduled: int = 0
    ready: int = 0
    is_node_bound: bool = False
    lacking: frozenset[str] = frozenset()

    @property
    def pending(self) -> list[Pod]:
        return [pod for pod in self.pods if not pod.node_name]


def get_controller(pod: Pod) -> OwnerReference | None:
    for one in pod.metadata.owner_references or ():
        if one.controller:
            return one
    return None


def is_node_bound(pod: Pod) -> bool:
    """Whether the pod serves one node, and is needed nowhere else."""
    return MIRROR in pod.annotations or ((owner := get_controller(pod)) is not None and owner.kind == "DaemonSet")


def is_active(pod: Pod) -> bool:
    return not pod.is_finished and not pod.is_terminating


def list_nodes(state: SimulationState) -> list[Node]:
    return cast(list[Node], list(state.objects("Node")))


def is_down(node: Node) -> bool:
    conditions = (node.status and node.status.conditions) or ()
    return any(one.type == "Ready" and one.status != "True" for one in conditions)


class WorkloadFinder:
    """Follows controller references up to the last workload that is simulated, so an operator's are kept apart."""

    def __init__(self, *states: SimulationState) -> None:
        """Owners are looked up in the first of the states that has them."""
        self._states = states
        self._tops: dict[ObjectKey, ObjectKey] = {}

    def find_for_pod(self, pod: Pod) -> ObjectKey:
        owner = get_controller(pod)
        if owner is None or MIRROR in pod.annotations:
            return get_key("Pod", pod)
        return self.find_top((kind_of(owner.api_version, owner.kind), pod.namespace or "default", owner.name))

    def find_top(self, key: ObjectKey) -> ObjectKey:
        if key not in self._tops:
            self._tops[key] = key  # ends a cycle of owners
            found = next(filter(None, (state.cluster.get(*key) for state in self._states)), None)
            parent = guess_deployment(key) if found is None else controller_of(found)
            if parent and any(state.cluster.get(*parent) for state in self._states):
                self._tops[key] = self.find_top(parent)
        return self._tops[key]


def count_all_replicas(state: SimulationState) -> dict[ObjectKey, Replicas]:
    """Count every workload that has pods or wants some."""
    finder = WorkloadFinder(state)
    groups: dict[ObjectKey, list[Pod]] = {
        finder.find_top(get_key(kind, one)): [] for kind in MANAGED for one in state.objects(kind)
    }
    for pod in filter(is_active, state.pods.values()):
        groups.setdefault(finder.find_for_pod(pod), []).append(pod)
    counts = {key: count_replicas(state, key, pods) for key, pods in groups.items()}
    return {key: one for key, one in counts.items() if one.pods or one.desired}


def count_replicas(
    state: SimulationState,
    key: ObjectKey,
    pods: list[Pod],
    *,
    before: Replicas | None = None,
    lost: Collection[str] = (),
    rejected: Collection[str] = (),
) -> Replicas:
    """`lost`: nodes whose pods do not run. `rejected`: pods that have a node but cannot start there.

    A workload that is not in the state wants what it wanted `before`.
    """
    placed = [pod for pod in pods if pod.node_name and pod.node_name not in lost and pod.key not in rejected]
    found = Replicas(pods, len(pods), len(placed), sum(is_ready(state, pod) for pod in placed))
    workload = state.cluster.get(*key) if key[0] in MANAGED else None
    found.is_node_bound = api_kind(key[0]) == "DaemonSet" or any(
        is_node_bound(one[0]) for one in (pods, before.pods if before else ()) if one and key[0] == "Pod"
    )
    if found.is_node_bound:
        nodes = _list_target_nodes(pods)
        if isinstance(workload, Workload) and workload.spec.template and key not in state.ignored_workloads:
            nodes.update(_list_eligible(state, key, workload))
        elif before is not None:
            nodes |= _list_target_nodes(before.pods)
        nodes = {name for name in nodes if name not in lost and state.cluster.get("Node", "", name)}
        found.desired, found.lacking = len(nodes), frozenset(nodes - {pod.node_name for pod in placed})
    elif workload is not None:
        is_suspended = isinstance(workload, Workload) and workload.spec.suspend
        found.desired = 0 if is_suspended else count_desired(state, key[0], workload)
    elif before is not None:
        found.desired = before.desired
    return found


def _list_target_nodes(pods: Iterable[Pod]) -> set[str]:
    return {pod.node_name or node_of(msgspec.to_builtins(pod.spec)) for pod in pods}


def _list_eligible(state: SimulationState, key: ObjectKey, workload: Workload) -> list[str]:
    try:
        return list_eligible_nodes(state, key, workload.spec.template or {})
    except Invalid:
        return []


def build_sample_pod(state: SimulationState, key: ObjectKey) -> Pod | None:
    """Return the pod that a workload would create now, or None if it has no valid template."""
    workload = state.cluster.get(*key)
    if not isinstance(workload, Workload) or not workload.spec.template:
        return None
    manifest = build_pod(state, key, workload.spec.template, f"{key[2][:50].rstrip('-.')}-sample", {})
    try:
        return (
            None if validate("Pod", manifest) else cast(Pod, decode("Pod", admit("Pod", manifest, context_of(state))))
        )
    except Invalid:
        return None
