"""Stands in for the pods that an adaptive UnitedDeployment withdraws when no subset has room for them.

Such a workload lacks replicas, but has no Pending pod to explain or to fix until its controller tries again.
"""

from collections.abc import Iterator

from msgspec import convert, to_builtins

from scheduler.analysis.workloads.subsets import CompositeWorkload, SubsetSummary, find_composite
from scheduler.analysis.workloads.summaries import build_sample_pod
from scheduler.engine.commands import AddObject
from scheduler.engine.controllers.deployments import REVISION
from scheduler.engine.controllers.pod_revisions import has_current_template
from scheduler.engine.formatting import count
from scheduler.engine.objects import ObjectKey, Pod, Workload
from scheduler.engine.objects.base import Manifest, get_key, read_field
from scheduler.engine.objects.uniteddeployment import REVISION_LABEL, is_reserved
from scheduler.engine.simulation.fork import fork
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.owners import controller_of
from scheduler.engine.state.state import SimulationState
from scheduler.engine.uniteddeployment.allocation import UNLIMITED
from scheduler.engine.uniteddeployment.numbers import parse_replicas_or
from scheduler.engine.values.integers import parse_whole_number
from scheduler.engine.workloads.pod_identity import REVISION_HASH

_MARK = "podium.dev/withdrawn"


def is_withdrawn(pod: Pod) -> bool:
    return _MARK in pod.annotations


def list_withdrawn_pods(state: SimulationState, composite: CompositeWorkload | None) -> list[Pod]:
    """Return the next pod of each subset that would get the missing replicas if it were schedulable."""
    if composite is None or any(map(is_withdrawn, composite.summary.pending)):
        return []
    pods = (_build_next_pod(state, composite, subset) for subset in _list_full_subsets(composite))
    return list(filter(None, pods))


def describe_withdrawal(composite: CompositeWorkload) -> str:
    replicas, delay = count(composite.unallocated, "replica"), count(composite.owner.unschedulable_seconds, "second")
    return f"The Adaptive strategy holds back {replicas}, and retries after {delay}."


def restore_withdrawn_pod(state: Simulation, key: str) -> Simulation:
    """Return a fork in which the withdrawn pod `key` is Pending. For any other key, return the state itself."""
    for owner in state.list_namespace("UnitedDeployment", key.partition("/")[0]) if key not in state.pods else ():
        for pod in list_withdrawn_pods(state, find_composite(state, get_key("UnitedDeployment", owner))):
            if pod.key == key:
                restored = fork(state)
                restored.handle(AddObject("Pod", {"apiVersion": "v1", "kind": "Pod", **to_builtins(pod)}))
                return restored
    return state


def may_reallocate(state: SimulationState, key: ObjectKey) -> bool:
    """Return whether a UnitedDeployment's timer may move replicas, and not only repeat a try that has failed."""
    composite = find_composite(state, key)
    if composite is None or not composite.owner.adaptive:
        return False
    if composite.owner.reserves:
        revision = composite.owner.status.updated_revision
        return any(_may_change_reservation(pod, revision) for pod in composite.summary.pods)
    if any(subset.pending and not subset.is_unschedulable for subset in composite.subsets):
        return True
    return any(would_fit(state, pod) for pod in list_withdrawn_pods(state, composite))


def would_fit(state: SimulationState, pod: Pod) -> bool:
    decision = state.new_cycle(pod).run()
    return bool(decision.node or decision.victims)


def _may_change_reservation(pod: Pod, revision: str) -> bool:
    """A pod becomes reserved if it stays Pending or outdated, and is released once it has run for a while."""
    is_in_place = bool(pod.node_name) and pod.labels.get(REVISION_LABEL) == revision
    return is_reserved(pod) == is_in_place


def _list_full_subsets(composite: CompositeWorkload) -> Iterator[SubsetSummary]:
    for subset in composite.subsets if composite.unallocated else ():
        limit = parse_replicas_or(subset.spec.max_replicas, composite.summary.desired, UNLIMITED)
        if subset.is_unschedulable and subset.desired < limit:
            yield subset


def _build_next_pod(state: SimulationState, composite: CompositeWorkload, subset: SubsetSummary) -> Pod | None:
    if subset.key is None or subset.workload is None:
        return None
    replica_sets = {
        parse_whole_number(member.annotations.get(REVISION, "")) or 0: key
        for key, member in composite.summary.members.items()
        if controller_of(member) == subset.key
    }
    sample = build_sample_pod(state, replica_sets[max(replica_sets)] if replica_sets else subset.key)
    if sample is None:
        return None
    manifest = to_builtins(sample)
    manifest["metadata"] |= {
        "name": f"{subset.workload.name}-next",
        "annotations": sample.annotations | {_MARK: "true"},
    }
    siblings = (
        pod for pod in subset.pods if has_current_template(state.cluster.objects, subset.key, subset.workload, pod)
    )
    if revision := next((pod.labels.get(REVISION_HASH) for pod in siblings), None):
        manifest["metadata"]["labels"] = sample.labels | {REVISION_HASH: revision}
    if volumes := list(_list_kept_claims(state, subset.workload, subset.desired)):
        manifest["spec"]["volumes"] = [*manifest["spec"].get("volumes", ()), *volumes]
    return convert(manifest, Pod)


def _list_kept_claims(state: SimulationState, workload: Workload, position: int) -> Iterator[Manifest]:
    """Yield the volumes for the claims that a StatefulSet's withdrawn pod has left behind."""
    ordinal = read_field((workload.spec.ordinals or {}).get("start"), int, 0) + position
    for template in workload.spec.volume_claim_templates or ():
        volume = read_field(template.get("metadata"), Manifest, {}).get("name")
        claim = f"{volume}-{workload.name}-{ordinal}"
        if state.cluster.get("PersistentVolumeClaim", workload.namespace or "default", claim):
            yield {"name": volume, "persistentVolumeClaim": {"claimName": claim}}
