"""Sets the timers of what was under way in a real cluster when it was read. A dump has none."""

from collections.abc import Iterable, Iterator, Mapping

from msgspec.structs import replace

from scheduler.engine.commands import Resume
from scheduler.engine.controllers.kubelet import resume_start
from scheduler.engine.controllers.node_lifecycle import is_behind_condition, may_evict, resume_node
from scheduler.engine.events import EvictionPlanned
from scheduler.engine.objects import Node, Pod
from scheduler.engine.objects.nodes import is_down
from scheduler.engine.objects.pods import get_readiness, is_active, is_stopping, uid_of
from scheduler.engine.state.disruption import has_started
from scheduler.engine.state.node_conditions import measure_toleration
from scheduler.engine.state.node_termination import has_termination_finalizer, resume_termination
from scheduler.engine.state.nodes import await_collection
from scheduler.engine.state.state import SimulationState
from scheduler.engine.state.stopping import get_pod_node, is_cut_off
from scheduler.engine.state.termination import resume_stop

NOTHING = Resume()


def resume(state: SimulationState, command: Resume) -> None:
    rest = select_remaining(state, command)
    for key in rest.orphans:
        await_collection(state, state.pods[key])
    for key, (_, due_us) in rest.evictions.items():
        state.emit(EvictionPlanned(key, max(due_us, state.now_us + 1)))
    for key in rest.starting:
        resume_start(state, state.pods[key])
    for key in filter(state.pod, rest.stopping):  # one that is removed may have owned another
        resume_stop(state, state.pods[key])
    for name in rest.changed_nodes:
        resume_node(state, name)
    for name in rest.deleted_nodes:
        resume_termination(state, name)


def select_remaining(state: SimulationState, command: Resume) -> Resume:
    """Return the part that has no timer in the state, and that no edit has overtaken."""

    def select_pods(uids: Mapping[str, str]) -> Iterator[Pod]:
        return (pod for key, uid in uids.items() if (pod := state.pod(key)) and uid_of(pod) == uid)

    def select_nodes(names: Iterable[str]) -> Iterator[Node]:
        return (node for name in names if isinstance(node := state.cluster.get("Node", "", name), Node))

    tolerating = select_pods({key: uid for key, (uid, _) in command.evictions.items()})
    return Resume(
        map_uids(pod for pod in select_pods(command.starting) if may_start(state, pod)),
        map_uids(filter(lacks_stop, select_pods(command.stopping))),
        {pod.key: command.evictions[pod.key] for pod in tolerating if _awaits_eviction(state, pod)},
        map_uids(pod for pod in select_pods(command.orphans) if _awaits_collection(state, pod)),
        tuple(node.name for node in select_nodes(command.changed_nodes) if is_behind_condition(state, node)),
        tuple(node.name for node in select_nodes(command.deleted_nodes) if awaits_karpenter(state, node)),
    )


def would_set_timers(state: SimulationState, command: Resume) -> bool:
    """Return whether something would happen after the command. No pod stops on an unreachable node."""
    rest = select_remaining(state, command)
    may_stop = any(not is_cut_off(state, state.pods[key]) for key in rest.stopping)
    return may_stop or replace(rest, stopping={}) != NOTHING


def list_resumed_pods(state: SimulationState, command: Resume) -> list[Pod]:
    """Return the state's pods that will start, stop or have to leave."""
    keys = {*command.starting, *command.stopping, *command.evictions, *command.orphans}
    nodes = (*command.changed_nodes, *command.deleted_nodes)
    keys.update(info.pod.key for name in nodes for info in state.cluster.pods_on(name))
    return [state.pods[key] for key in sorted(keys) if key in state.pods]


def map_uids(pods: Iterable[Pod]) -> dict[str, str]:
    return {pod.key: uid_of(pod) for pod in pods}


def is_reported_unready(pod: Pod) -> bool:
    """Return whether a real kubelet has yet to make the pod ready. The simulation binds a pod as Running."""
    status = pod.status
    if status is None or not pod.spec.node_name or not (status.container_statuses or status.phase == "Pending"):
        return False
    return get_readiness(pod) is False and is_active(pod)


def may_start(state: SimulationState, pod: Pod) -> bool:
    """Return whether the pod is unready on a working node, and has no timer."""
    node = get_pod_node(state, pod)
    return is_reported_unready(pod) and has_started(state, pod.key) and node is not None and not is_down(node)


def lacks_stop(pod: Pod) -> bool:
    """Return whether the pod is Terminating on a node only because a real cluster says so."""
    return pod.is_terminating and bool(pod.node_name) and not is_stopping(pod)


def awaits_karpenter(state: SimulationState, node: Node) -> bool:
    return has_termination_finalizer(node) and node.name not in state.node_timers.drains.terminations


def _awaits_eviction(state: SimulationState, pod: Pod) -> bool:
    node = get_pod_node(state, pod)
    if node is None or not may_evict(pod) or state.node_timers.evictions.get_due_us(pod.key) is not None:
        return False
    return measure_toleration(pod, node.taints) is not None


def _awaits_collection(state: SimulationState, pod: Pod) -> bool:
    is_planned = state.node_timers.evictions.get_due_us(pod.key) is not None
    return not is_planned and not pod.is_finished and get_pod_node(state, pod) is None
