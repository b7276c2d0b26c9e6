"""Completes deletions: collects what a deleted owner has left, and lets operators replace their deleted pods."""

from msgspec import to_builtins

from scheduler.engine.commands import CompleteDeletions
from scheduler.engine.objects import KubernetesObject, ObjectKey, Pod
from scheduler.engine.objects.base import get_controller, namespace_of
from scheduler.engine.objects.patch import reset_pod
from scheduler.engine.state.garbage import list_deleted_owners, list_dependents, names_owner
from scheduler.engine.state.removal import BY_USER
from scheduler.engine.state.state import SimulationState
from scheduler.engine.state.termination import collect_gracefully, recreate_pod

OPERATOR = "Operator"
"""The kind of the keys under which operators are reconciled. It is not a kind of object."""


def track_deletion(state: SimulationState, key: ObjectKey, old: KubernetesObject, by: str) -> None:
    """Note what a deletion leaves to do. This runs while events are applied, and emits none."""
    state.garbage.pop(key, None)
    if isinstance(old, Pod) and by == BY_USER:
        state.deleted_pods[key] = old
        if state.settings.controllers and (reference := get_controller(old)):
            due_us = state.now_us + max(state.settings.controller_us, 1)
            state.work.reconciles.mark((OPERATOR, key[1], reference.name), due_us)
    elif key[0] == "Namespace":
        state.deleted_pods = {other: pod for other, pod in state.deleted_pods.items() if other[1] != key[2]}
    elif state.deleted_pods:
        state.deleted_pods = {other: pod for other, pod in state.deleted_pods.items() if not _controls(key, pod)}
    if not state.settings.controllers:
        for dependent in list_dependents(state, key, old):
            if key not in (owners := state.garbage.get(dependent, ())):
                state.garbage[dependent] = (*owners, key)


def _controls(key: ObjectKey, pod: Pod) -> bool:
    controller = get_controller(pod)
    return controller is not None and names_owner(controller, key) and namespace_of(pod) == key[1]


def has_incomplete_deletions(state: SimulationState) -> bool:
    return bool(state.deleted_pods or _find_garbage(state))


def complete_deletions(state: SimulationState, command: CompleteDeletions) -> None:
    if not state.settings.controllers:
        return
    for key, owner in _find_garbage(state):
        collect_gracefully(state, key, owner)
    replace_deleted_pods(state)


def replace_deleted_pods(state: SimulationState) -> None:
    for pod in list(state.deleted_pods.values()):
        recreate_pod(state, pod, reset_pod({"apiVersion": "v1", "kind": "Pod", **to_builtins(pod)}))


def _find_garbage(state: SimulationState) -> list[tuple[ObjectKey, ObjectKey]]:
    """Return each object with each of its owners that was deleted while controllers were off."""
    dependents = ((key, state.cluster.get(*key)) for key in state.garbage)
    keys = (key for key, dependent in dependents if dependent and not dependent.metadata.deletion_timestamp)
    return [(key, owner) for key in keys for owner in list_deleted_owners(state, key)]
