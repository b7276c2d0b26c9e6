"""Find the pods that a reconcile no longer counts, although they still occupy their nodes."""

from collections import defaultdict

from scheduler.engine.controllers.pod_views import owned_pod
from scheduler.engine.controllers.united_deployments import existing_subsets
from scheduler.engine.objects import ObjectKey
from scheduler.engine.objects.uniteddeployment import REVISION_LABEL, SUBSET_LABEL, UnitedDeployment
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.objects import owners_of
from scheduler.engine.state.owners import controller_of
from scheduler.engine.uniteddeployment.revisions import selector_of
from scheduler.engine.workloads.owned import OwnedPod

DepartingPods = dict[str, list[OwnedPod]]


def find_departing_pods(simulation: Simulation, key: ObjectKey, ud: UnitedDeployment) -> DepartingPods:
    """Return, by subset, the pods of workloads of a former kind, and the Terminating pods of deleted workloads."""
    departing: DepartingPods = defaultdict(list)
    for workload in existing_subsets(simulation, key, owners_of(simulation, key[1])):
        if workload.kind is not ud.workload_kind:
            departing[workload.name] += workload.pods
    selector = selector_of(ud)
    for pod in simulation.pods.values():
        if not pod.is_terminating or SUBSET_LABEL not in pod.labels or not selector.matches(pod.labels):
            continue
        owner = controller_of(pod)
        if owner is not None and owner[1] == key[1] and simulation.cluster.get(*owner) is None:
            departing[pod.labels[SUBSET_LABEL]].append(owned_pod(simulation, pod, REVISION_LABEL))
    return dict(departing)
