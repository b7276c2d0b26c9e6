"""Finds a CSI driver that publishes no capacity where a pod needs a volume, and suggests not to wait for it."""

from scheduler.engine.cycle.schedule_one import Cycle
from scheduler.engine.framework.fixes.change import Candidate, Effort, Fix, Patch, Put
from scheduler.engine.objects import Pod, StorageClass
from scheduler.engine.state.listing import is_known
from scheduler.engine.state.state import SimulationState
from scheduler.engine.volumes import claims, provisioning


def list_tracked_classes(state: SimulationState, pod: Pod) -> list[StorageClass]:
    """Return the classes of the pod's unbound claims whose capacity the scheduler checks, if the input shows it."""
    if not (is_known(state, "CSIStorageCapacity") or any(state.objects("CSIStorageCapacity"))):
        return []
    snapshot, classes = state.cluster.peek_snapshot(), {}
    for use in claims.claims_of(pod, snapshot):
        if use.found is None or use.found.spec.volume_name:
            continue
        storage_class = claims.storage_class(snapshot, use.found)
        if storage_class and provisioning.get_required_capacity(snapshot, use.found, storage_class) is not None:
            classes[storage_class.name] = storage_class
    return list(classes.values())


def suggest_untracked_capacity(state: SimulationState, cycle: Cycle) -> list[Candidate]:
    """Suggest switching the check off. If some nodes have capacity, the others probably have no disks."""
    candidates: list[Candidate] = []
    for storage_class in list_tracked_classes(state, cycle.pod.pod):
        if not provisioning.find_reported_nodes(cycle.snapshot, storage_class).any():
            edit = Patch(("CSIDriver", "", storage_class.provisioner), (Put(("spec", "storageCapacity"), False),))
            title = f"Set storageCapacity to **false** in CSIDriver `{storage_class.provisioner}`"
            candidates.append((Fix("untracked-capacity", title, (edit,), Effort.NODE),))
    return candidates
