"""Follows a StatefulSet's `persistentVolumeClaimRetentionPolicy`, by giving each claim the owner that it goes with.

Source: v1.34.1 pkg/controller/statefulset; kruise pkg/controller/statefulset for the advanced kind.
"""

from collections.abc import Container

from scheduler.engine.objects import KubernetesObject, ObjectKey, Workload
from scheduler.engine.objects.base import Manifest, get_controller, read_field
from scheduler.engine.objects.kinds import owner_reference
from scheduler.engine.state.garbage import names_owner
from scheduler.engine.state.objects import owners_of, replace_owners
from scheduler.engine.state.state import SimulationState
from scheduler.engine.values.integers import parse_whole_number
from scheduler.engine.workloads.stateful_set import DesiredStatefulSet

STATEFUL_KINDS = ("StatefulSet", "AdvancedStatefulSet")
_CLAIM = "PersistentVolumeClaim"


def sync_claim_owners(state: SimulationState, key: ObjectKey, workload: Workload) -> None:
    """Set the owners of the claims of the set's pods. A claim that has no pod keeps the owner that it has."""
    templates = workload.spec.volume_claim_templates
    if not templates or (key[0] == "StatefulSet" and state.settings.behavior.is_classic):
        return
    policy = read_field(workload.spec.persistent_volume_claim_retention_policy, Manifest, {})
    goes_with_set, goes_with_pod = policy.get("whenDeleted") == "Delete", policy.get("whenScaled") == "Delete"
    index = state.cluster.dependents
    has_no_rule = not (goes_with_set or goes_with_pod or index.get_dependents(key[0], key[2]))
    owning_pods = index.get_names("Pod")
    if has_no_rule and not owning_pods:
        return
    pods = owners_of(state, key[1]).of(key, "Pod")
    if has_no_rule:
        pods = [pod for pod in pods if pod[2] in owning_pods]
    kept = _list_kept_ordinals(key, workload) if goes_with_pod else ()
    prefixes = [read_field(template.get("metadata"), Manifest, {}).get("name", "") for template in templates]
    for pod in pods:
        if (ordinal := parse_whole_number(pod[2].removeprefix(f"{key[2]}-"))) is None:
            continue
        owner = key if goes_with_set else None
        if goes_with_pod and ordinal not in kept:
            owner = pod
        for prefix in prefixes:
            claim = state.cluster.get(_CLAIM, key[1], f"{prefix}-{pod[2]}")
            if claim is not None and not claim.metadata.deletion_timestamp:
                _set_owner(state, claim, owner, key, pod)


def _list_kept_ordinals(key: ObjectKey, workload: Workload) -> Container[int]:
    spec = workload.spec
    fields = {"replicas": spec.replicas, "ordinals": spec.ordinals, "reserveOrdinals": spec.reserve_ordinals}
    desired = DesiredStatefulSet.of(key[2], fields, advanced=key[0] == "AdvancedStatefulSet")
    return frozenset(desired.ordinals()) if desired.reserved else desired.ordinals()


def _set_owner(
    state: SimulationState, claim: KubernetesObject, owner: ObjectKey | None, workload: ObjectKey, pod: ObjectKey
) -> None:
    """Make `owner` the only one of the workload and the pod that owns the claim."""
    references = claim.metadata.owner_references or []
    is_plain, controller = workload[0] == "StatefulSet", get_controller(claim)
    if is_plain and controller and not names_owner(controller, workload) and not names_owner(controller, pod):
        owner = None  # Kubernetes leaves the claim to its controller, whereas OpenKruise does not look
    former = [key for key in (workload, pod) if key != owner]
    is_outdated = any(names_owner(reference, key) for key in former for reference in references)
    added: list[Manifest] = []
    if owner and not any(names_owner(reference, owner) for reference in references):
        added.append(_build_reference(state, owner, is_controller=is_plain))
    if is_outdated or added:
        replace_owners(state, _CLAIM, claim, former, added)


def _build_reference(state: SimulationState, key: ObjectKey, *, is_controller: bool) -> Manifest:
    owner = state.cluster.get(*key)
    assert owner is not None
    reference = owner_reference(key[0], owner)
    return reference if is_controller else {name: reference[name] for name in ("apiVersion", "kind", "name", "uid")}
