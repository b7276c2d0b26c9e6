"""Finds the Pending pods that a release would help, but that their controller does not replace."""

from collections.abc import Iterable, Iterator, Mapping, Sequence

from scheduler.analysis.playing.dry_run import DryRun
from scheduler.analysis.workloads.summaries import WorkloadSummary, summarize_workload
from scheduler.engine.commands import DeleteObject
from scheduler.engine.controllers.creation import spec_of
from scheduler.engine.controllers.pod_revisions import has_current_template
from scheduler.engine.errors import PodiumError
from scheduler.engine.formatting import list_some
from scheduler.engine.objects import ObjectKey, Pod, Workload
from scheduler.engine.objects.base import get_key
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.owners import controller_of
from scheduler.engine.workloads.rollouts import read_rollout
from scheduler.what_if.result import Failure

_ENOUGH = "With the new template, each replica would get a node."
_NOT_ENOUGH = "Running pods of the old template must be deleted too before each replica gets a node."


def explain_stale_pods(state: Simulation, summaries: Iterable[WorkloadSummary]) -> Iterator[tuple[ObjectKey, Failure]]:
    """Yield the cause of each workload that, at the end of a run, lacks nodes only because its pods are outdated."""
    waiting = _select_waiting(state, summaries)
    helped = list_helpful_deletions(state, waiting)
    outdated = {one.key: [pod for pod in one.pods if _is_stale(state, pod)] for one in waiting if one.key not in helped}
    renewed = _try_deletions(state, outdated)
    for summary in (one for one in waiting if one.key in helped or one.key in renewed):
        names = list_some((pod.name for pod in summary.pending), 2)
        clause = f"Its Pending pod {names} keeps the old template until it is deleted."
        if summary.pending[1:]:
            clause = f"Its Pending pods {names} keep the old template until they are deleted."
        yield summary.key, Failure.join(clause, _ENOUGH if summary.key in helped else _NOT_ENOUGH)


def list_helpful_deletions(state: Simulation, summaries: Iterable[WorkloadSummary]) -> dict[ObjectKey, Sequence[Pod]]:
    """Return the outdated Pending pods of each workload whose replicas all get nodes once those are deleted."""
    return _try_deletions(state, {summary.key: summary.pending for summary in _select_waiting(state, summaries)})


def _select_waiting(state: Simulation, summaries: Iterable[WorkloadSummary]) -> list[WorkloadSummary]:
    return [one for one in summaries if one.pending and all(_is_stale(state, pod) for pod in one.pending)]


def _is_stale(state: Simulation, pod: Pod) -> bool:
    key = controller_of(pod)
    workload = state.cluster.get(*key) if key else None
    if key is None or not isinstance(workload, Workload):
        return False
    if key[0] == "DaemonSet" and not read_rollout(key[0], spec_of(workload)).is_on_delete:
        return False  # its controller replaces an old Pending pod at once
    return not has_current_template(state.cluster.objects, key, workload, pod)


def _try_deletions(state: Simulation, pods: Mapping[ObjectKey, Sequence[Pod]]) -> dict[ObjectKey, Sequence[Pod]]:
    """Delete the pods on a copy, and return those of the workloads whose replicas then all get nodes."""
    if not pods:
        return {}
    try:
        run = DryRun(state, [DeleteObject(*get_key("Pod", pod)) for own in pods.values() for pod in own])
    except PodiumError:  # a policy protects one
        return {}
    run.run_until()
    ends = (summarize_workload(run.after, key) for key in pods)
    placed = {end.key: pods[end.key] for end in ends if not (end.pending or end.missing)}
    return {key: own for key, own in placed.items() if not any(_returns_stale(run.after, pod) for pod in own)}


def _returns_stale(state: Simulation, deleted: Pod) -> bool:
    """Return whether the pod was recreated with the old template, as under a partition."""
    return (pod := state.pod(deleted.key)) is not None and _is_stale(state, pod)
