"""Judges the rollouts that finish, but that Kubernetes reports as failed on the way."""

from collections.abc import Iterator

from scheduler.analysis.caveats.records import Caveat
from scheduler.analysis.workloads.desired import is_stand_in
from scheduler.analysis.workloads.summaries import WorkloadSummary
from scheduler.engine.objects import ObjectKey, Pod, Workload
from scheduler.engine.state.owners import controller_of
from scheduler.engine.workloads.deployment_conditions import get_deadline_seconds
from scheduler.what_if.runs.run import Run
from scheduler.what_if.verdicts.known_failures import read_probe_delay_seconds


def judge_deadlines(run: Run, summary: WorkloadSummary) -> Iterator[Caveat]:
    """Yield the Deployments of a changed workload that pass their `progressDeadlineSeconds`.

    That is certain if a probe starts too late. Any other stall rests on assumed times, such as whole grace periods.
    """
    for key, deployment in summary.members.items():
        if key not in run.stalls.under_way or not isinstance(deployment, Workload) or is_stand_in(deployment):
            continue
        seconds, delay = get_deadline_seconds(deployment), read_probe_delay_seconds(deployment)
        deadline = f"its progress deadline of {seconds:,} s"
        if delay > seconds and any(_is_new_pod_of(run, pod, key) for pod in summary.pods):
            sequel = f" A probe waits {delay:,} s before a new pod can be ready, so kubectl rollout status fails."
            yield Caveat.blocker("progress-deadline", key, f"Its rollout exceeds {deadline}.", sequel)
        elif key in run.stalls.overdue and summary.ready >= summary.desired and not summary.pending:
            text = f"Its rollout stalls for longer than {deadline}, so kubectl rollout status may fail."
            yield Caveat.about("progress-deadline", key, text)


def _is_new_pod_of(run: Run, pod: Pod, deployment: ObjectKey) -> bool:
    owner = controller_of(pod) if pod.key in run.bound_us else None
    replica_set = run.after.cluster.get(*owner) if owner else None
    return replica_set is not None and controller_of(replica_set) == deployment
