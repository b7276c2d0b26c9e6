"""Says that a Pending pod is older than its template, so that its cause may name a rule that the workload has lost."""

from scheduler.engine.cluster.snapshot import Snapshot
from scheduler.engine.controllers.creation import spec_of
from scheduler.engine.controllers.pod_revisions import find_template_owner, is_up_to_date
from scheduler.engine.objects import ObjectKey, Pod, Workload, api_kind
from scheduler.engine.workloads.rollouts import read_rollout


def describe_old_template(snapshot: Snapshot, pod: Pod, subject: str = "It") -> str:
    """Return a sentence if the pod waits in the cluster with an old template, or "". `subject` is "It" or "Each"."""
    stored = snapshot.kind("Pod").get(pod.key)
    if not isinstance(stored, Pod) or stored.node_name:  # it is only tried
        return ""
    owner = find_template_owner(snapshot.objects, pod)
    if owner is None or is_up_to_date(snapshot.objects, *owner, pod) is not False:
        return ""
    hold = _describe_hold(*owner)
    return f"{'Each' if subject == 'Each' else 'The'} pod still has the old template{hold and ', and '}{hold}."


def _describe_hold(key: ObjectKey, workload: Workload) -> str:
    """Return a clause on why the workload keeps an old Pending pod, or "" if it may replace it."""
    rollout, kind = read_rollout(key[0], spec_of(workload)), api_kind(key[0])
    if rollout.is_on_delete:
        return f"its {kind} has the OnDelete strategy"
    if rollout.is_paused:
        return f"its {kind} is paused"
    if kind == "StatefulSet" and workload.spec.pod_management_policy != "Parallel":
        return "its StatefulSet does not replace it while it is Pending"
    return f"its {kind} has a partition" if rollout.kept else ""
