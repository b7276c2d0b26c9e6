"""Follows an object's controllers up to the workload by which users know it."""

from scheduler.engine.objects import KINDS, KubernetesObject, ObjectKey, Pod, kind_of
from scheduler.engine.objects.base import get_controller
from scheduler.engine.objects.pods import is_static
from scheduler.engine.state.owners import guess_deployment
from scheduler.engine.state.state import SimulationState


def list_owners(state: SimulationState, key: ObjectKey, earlier: SimulationState | None = None) -> list[ObjectKey]:
    """Return `key`, its controller, that one's controller, and so on. The last need not be in the state.

    Objects that `state` lacks are looked up in `earlier`. A static pod has no owners: its Node is no workload.
    """
    chain: list[ObjectKey] = []
    while key not in chain:
        chain.append(key)
        if (found := look_up_object(state, key, earlier)) is None:
            if (guess := guess_deployment(key)) and look_up_object(state, guess, earlier):
                key = guess
        elif (owner := get_controller(found)) and not (isinstance(found, Pod) and is_static(found)):
            key = kind_of(owner.api_version, owner.kind), key[1], owner.name
            if (
                key[0] not in KINDS
                and not look_up_object(state, key, earlier)
                and find_object(state, (key[0], "", key[2]))
            ):
                key = key[0], "", key[2]
    return chain


def find_object(state: SimulationState, key: ObjectKey) -> KubernetesObject | None:
    """Return the object with this key, or None. A cluster-scoped custom resource is stored under "default"."""
    if key[1] or key[0] in KINDS:
        return state.cluster.get(*key)
    found = state.cluster.get(key[0], "default", key[2])
    return None if found is None or found.namespace else found


def look_up_object(state: SimulationState, key: ObjectKey, earlier: SimulationState | None) -> KubernetesObject | None:
    found = find_object(state, key)
    return find_object(earlier, key) if found is None and earlier is not None else found


def find_top_owner(state: SimulationState, key: ObjectKey, earlier: SimulationState | None = None) -> ObjectKey:
    """Return the workload that an object belongs to. It may be `key` itself, or an object that is not in the state."""
    return list_owners(state, key, earlier)[-1]
