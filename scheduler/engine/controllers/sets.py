"""Reconciles ReplicaSets, StatefulSets and Advanced StatefulSets in a simulation.

Each `reconcile_*` function returns the delay in µs until the workload's next reconcile, or 0 if none is needed.
"""

from collections.abc import Callable
from functools import partial
from typing import Any

from msgspec.structs import replace

from scheduler.engine.controllers import revisions
from scheduler.engine.controllers.creation import (
    ReconcileFailed,
    create_claim,
    list_claim_templates,
    make_first_replica,
    make_pod,
    record_event,
    spec_of,
)
from scheduler.engine.controllers.deployments import REVISION
from scheduler.engine.controllers.in_place import resume_imported_updates, update_pods_in_place
from scheduler.engine.controllers.kubelet_admission import find_rejection, is_rejected
from scheduler.engine.controllers.names import generate_name
from scheduler.engine.controllers.pod_views import owned_pods
from scheduler.engine.controllers.unchecked_templates import find_pod_refusal
from scheduler.engine.controllers.writing import apply_actions, status_of, write_counts
from scheduler.engine.errors import Invalid
from scheduler.engine.objects import ObjectKey, Workload, api_kind
from scheduler.engine.objects.base import Manifest
from scheduler.engine.state.claim_retention import sync_claim_owners
from scheduler.engine.state.policies import Policies
from scheduler.engine.state.removal import is_held_claim
from scheduler.engine.state.state import SimulationState
from scheduler.engine.workloads.actions import PodCreation, ReconcileActions
from scheduler.engine.workloads.in_place import IN_PLACE_KINDS
from scheduler.engine.workloads.owned import OwnedPods
from scheduler.engine.workloads.pod_identity import HASH, REVISION_HASH
from scheduler.engine.workloads.replica_set import plan_replica_set
from scheduler.engine.workloads.stateful_set import DesiredStatefulSet, plan_stateful_set


def reconcile_replica_set(state: SimulationState, key: ObjectKey, workload: Workload) -> int:
    """Reconcile a ReplicaSet. Return the delay in µs until its next reconcile, or 0 if none is needed."""
    spec = workload.spec
    wanted = plan_replica_set(
        _replicas(workload),
        owned_pods(state, key),
        state.now_us,
        min_ready_seconds=spec.min_ready_seconds or 0,
        by_arrival=state.has_grace_periods,
    )
    if not wanted.creates and not wanted.deletes:  # most reconciles only count
        write_counts(state, key, wanted.status)
        return wanted.again_us
    return apply_actions(state, key, wanted, build_pod_creator(state, key, workload, {}))


def reconcile_stateful_set(state: SimulationState, key: ObjectKey, workload: Workload) -> int:
    def decide(*found: Any) -> ReconcileActions:
        behavior = state.settings.behavior
        asked = DesiredStatefulSet.of(
            workload.name,
            spec_of(workload),
            advanced=key[0] == "AdvancedStatefulSet",
            has_budget=behavior.stateful_set_max_unavailable,
            unready_first=behavior.replaces_unready_stateful_pods,
        )
        return plan_stateful_set(asked, *found, awaits_stops=state.has_grace_periods)

    sync_claim_owners(state, key, workload)
    create = partial(_create_stateful_pod, state, Policies(state), key, workload)
    return reconcile_with_revisions(state, key, workload, decide, create)


def reconcile_with_revisions(
    state: SimulationState,
    key: ObjectKey,
    workload: Workload,
    decide: Callable[..., ReconcileActions],
    create: Callable[[PodCreation], None],
) -> int:
    """Reconcile a workload that keeps template revisions, and return the requeue delay in µs.

    `decide(pods, current_revision, updated_revision, now_us)` computes the actions.
    """
    updated = revisions.sync_updated_revision(state, key, workload, workload.spec.template or {})
    current = status_of(workload).get("currentRevision") or updated
    if key[0] in IN_PLACE_KINDS:
        resume_imported_updates(state, key, workload)
    pods = owned_pods(state, key)
    used = {current, updated, *pods.revisions}

    def plan(given: OwnedPods) -> ReconcileActions:
        return decide(given, current, updated, state.now_us)

    wanted = plan(pods)
    error: Invalid | None = None
    if len(pods) > len(pods.active) and (kept := _list_kept_rejections(state, key, pods, wanted, plan)):
        wanted = replace(wanted, deletes=tuple(pod for pod in wanted.deletes if pod.name not in kept))
        error = ReconcileFailed(f"the kubelet rejects {kept[0]}")
    if wanted.deletes and key[0] in IN_PLACE_KINDS:
        deletions, refusal = update_pods_in_place(state, key, workload, updated, wanted.deletes)
        wanted, error = replace(wanted, deletes=deletions), refusal or error
    waits = apply_actions(state, key, wanted, create)
    revisions.prune_revisions(state, key, used, workload.spec.revision_history_limit)
    if error is not None:
        raise error
    return waits


def _list_kept_rejections(
    state: SimulationState,
    key: ObjectKey,
    pods: OwnedPods,
    wanted: ReconcileActions,
    plan: Callable[[OwnedPods], ReconcileActions],
) -> list[str]:
    """Return the rejected pods that a StatefulSet would delete only to create them again, with the same fate."""
    doomed = (state.pods[f"{key[1]}/{deletion.name}"] for deletion in wanted.deletes)
    names = [pod.name for pod in doomed if is_rejected(pod) and find_rejection(state, pod, pod.node_name)]
    if not names:
        return []
    again = {(new.name, new.revision) for new in plan(OwnedPods(pod for pod in pods if pod.name not in names)).creates}
    return [pod.name for pod in pods if pod.name in names and (pod.name, pod.revision) in again]


def _replicas(workload: Workload) -> int:
    return 1 if workload.spec.replicas is None else workload.spec.replicas


def build_pod_creator(
    state: SimulationState, key: ObjectKey, workload: Workload, labels: dict[str, str]
) -> Callable[[PodCreation], None]:
    """Return a function that creates one pod of a ReplicaSet or Job, whose pods differ only in their names."""
    policies, first = Policies(state), None
    alias = _name_by_revision(workload)

    def make(new: PodCreation) -> None:
        nonlocal first
        name = generate_name(state, f"{workload.name}-", "Pod", key[1], alias=alias)
        if first is None:
            first = make_first_replica(state, policies, key, workload, name, labels)
        else:
            make_pod(state, policies, key, workload.spec.template or {}, name, labels, first)

    return make


def _name_by_revision(workload: Workload) -> str:
    """Return the name with the revision in place of a ReplicaSet's template hash, which masking changes."""
    return workload.name.removesuffix(workload.labels.get(HASH, "")) + workload.annotations.get(REVISION, "")


def _create_stateful_pod(
    state: SimulationState, policies: Policies, key: ObjectKey, workload: Workload, new: PodCreation
) -> None:
    claims = list_claim_templates(workload)
    create_pod_at_revision(state, policies, key, workload, new.revision, new.name, {}, claims)


def create_pod_at_revision(
    state: SimulationState,
    policies: Policies,
    key: ObjectKey,
    workload: Workload,
    revision: str,
    name: str,
    labels: dict[str, str],
    claims: list[Manifest],
) -> None:
    """Create a pod from its revision's template, or from the current template if that revision no longer exists."""
    template = revisions.template_of(state, key, revision) or workload.spec.template or {}
    mounted = _create_and_mount_claims(state, policies, key, claims, template, name)
    if refusal := find_pod_refusal(state, key, workload, template, name):
        record_event(state, key, "Warning", "FailedCreate", f"Error creating: {refusal}")
        raise ReconcileFailed(str(refusal)) from refusal
    make_pod(state, policies, key, mounted, name, {REVISION_HASH: revision, **labels})


def _create_and_mount_claims(
    state: SimulationState, policies: Policies, key: ObjectKey, given: list[Manifest], template: Manifest, pod: str
) -> Manifest:
    """Create a pod's claims from their `given` templates, and return the pod template with volumes that use them."""
    names = {(one.get("metadata") or {}).get("name", ""): one for one in given}
    if not names:
        return template
    for name, claim in names.items():
        create_claim(state, policies, claim, name=f"{name}-{pod}", namespace=key[1])
        if (stored := state.cluster.get("PersistentVolumeClaim", key[1], f"{name}-{pod}")) and is_held_claim(stored):
            owner = f"{api_kind(key[0])} {key[2]}"
            message = f"create Pod {pod} in {owner} failed error: pvc {stored.name} is being deleted"
            record_event(state, key, "Warning", "FailedCreate", message)
            raise ReconcileFailed(message)
    spec = dict(template.get("spec") or {})
    others = [one for one in spec.get("volumes") or () if one.get("name") not in names]
    own = [{"name": name, "persistentVolumeClaim": {"claimName": f"{name}-{pod}"}} for name in names]
    return {**template, "spec": {**spec, "volumes": [*own, *others]}}
