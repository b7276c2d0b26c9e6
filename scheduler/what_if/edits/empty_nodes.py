"""Doubts an edit that takes a node away before the cluster's workloads have pods on it, as right after an import."""

from collections.abc import Collection, Iterator

from scheduler.analysis.caveats.records import Caveat
from scheduler.engine.formatting import list_some, name_objects
from scheduler.engine.objects import ObjectKey, Pod
from scheduler.engine.objects.pods import is_node_bound
from scheduler.engine.state.operator_pods import is_stateful
from scheduler.engine.state.owners import MANAGED
from scheduler.engine.volumes.claims import iter_claim_names
from scheduler.what_if.verdicts.assessment import Assessment


def judge_empty_nodes(assessment: Assessment, drained: Collection[str], gone: Collection[str]) -> Iterator[Caveat]:
    """Yield an unknown if workloads that have yet to start would use these nodes without the edit.

    Such an edit meets none of their budgets and volumes, so it does not show that the nodes can go. On a node that is
    `gone`, which is deleted or lost, only stateful pods count: the others go elsewhere in either order.
    """
    if not drained and not gone:
        return
    source, nodes = assessment.run.source, dict[ObjectKey, set[str]]()
    for pod in assessment.baseline.run.list_placed():
        is_spared = pod.node_name in drained or (pod.node_name in gone and _keeps_state(pod))
        if is_spared and not is_node_bound(pod):
            nodes.setdefault(assessment.find_controller(pod), set()).add(pod.node_name)
    present = {key for key in nodes.keys() - assessment.deleted if key[0] in MANAGED and source.cluster.get(*key)}
    pods = (pod for namespace in {key[1] for key in present} for pod in source.list_namespace("Pod", namespace))
    started = {assessment.find_controller(pod) for pod in pods if isinstance(pod, Pod) and pod.node_name}
    if waiting := present - started:
        owners = list_some(name_objects(sorted(set(map(assessment.find_owner, waiting)))))
        names = list_some(sorted({name for key in waiting for name in nodes[key]}))
        text = (
            f"The pods of {owners} had no node yet, so this does not show that they can leave {names}. "
            "Run the cluster before this edit, or ask What-if."
        )
        yield Caveat.unknown("workloads-not-started", text)


def _keeps_state(pod: Pod) -> bool:
    return is_stateful(pod) or any(iter_claim_names(pod))
