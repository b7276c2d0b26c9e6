"""Finds each Pending pod's conflict once for a state and its forks, however many answers name it."""

from collections.abc import Collection

from scheduler.analysis.causes.attempt_memory import adopt_results, recall_results
from scheduler.analysis.causes.pod_shapes import identify_shape
from scheduler.analysis.workloads.lost_nodes import list_lost_nodes
from scheduler.engine.cycle.schedule_one import Cycle
from scheduler.engine.explain.pending.conflict import Conflict, find_conflict, word_conflict
from scheduler.engine.objects import ObjectKey, Pod
from scheduler.engine.state.owners import controller_of
from scheduler.engine.state.state import SimulationState

_Known = dict[tuple[str, frozenset[str]], Conflict | None]  # by the pod's key and the lost nodes


def recall_conflict(
    state: SimulationState, pod: Pod, lost: Collection[str] = (), attempt: Cycle | None = None
) -> Conflict | None:
    """Return the result of `find_conflict` for the pod's attempt on all nodes. Pass that `attempt` if it is at hand."""
    is_pending = not pod.node_name and state.pod(pod.key) == pod
    sample = _choose_sample(state, pod) if is_pending else pod

    def filter_nodes() -> Cycle:
        if attempt and attempt.pod.key == sample.key:
            return attempt
        return state.new_cycle(sample, all_nodes=True).run_filters()

    if not is_pending:
        return find_conflict(filter_nodes(), lost)
    known: _Known = recall_results(state, Conflict)
    asked = frozenset(lost)
    if (sample.key, asked) not in known:
        # A verdict leaves out the lost nodes, and the diagnosis that follows it names them.
        losses = list(dict.fromkeys([asked, frozenset(), frozenset(list_lost_nodes(state))]))
        for nodes, conflict in zip(losses, word_conflict(filter_nodes(), losses), strict=True):
            known[sample.key, nodes] = conflict
    return known[sample.key, asked]


def adopt_conflicts(state: SimulationState, other: SimulationState) -> None:
    """Take over the conflicts that are known of `other`, if the scheduler sees exactly the same in both states."""
    adopt_results(state, other, Conflict)


def _choose_sample(state: SimulationState, pod: Pod) -> Pod:
    """Return the first of a Pending pod's replicas that fares as it does."""
    if (controller := controller_of(pod)) is None:
        return pod
    shape = identify_shape(pod, state)
    replicas = map(state.pods.__getitem__, state.cluster.group_keys("Pod", _get_waiting_controller)[controller])
    return next(one for one in replicas if one.annotations == pod.annotations and identify_shape(one, state) == shape)


def _get_waiting_controller(pod: Pod) -> ObjectKey | None:
    return None if pod.node_name else controller_of(pod)
