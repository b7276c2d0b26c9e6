"""Checks the names that a write adds to a CloneSet's `podsToDelete`.

Source: kruise ef1b8a491 pkg/webhook/cloneset/validating, which looks the pods up only for v1alpha1.
"""

from collections.abc import Iterator

from scheduler.engine.errors import Invalid
from scheduler.engine.objects import ObjectKey, key_of
from scheduler.engine.objects.base import Manifest, read_field
from scheduler.engine.objects.nested import get_mapping
from scheduler.engine.state.listing import is_from_server, is_hand_written, is_listed
from scheduler.engine.state.owners import controller_of
from scheduler.engine.state.state import SimulationState
from scheduler.engine.validation.rules import invalid_value

_PATH = "spec.scaleStrategy.podsToDelete"


def validate_pods_to_delete(state: SimulationState, old: Manifest, new: Manifest) -> Iterator[Invalid]:
    """Yield an error for each new name that is known not to be of an active pod of this CloneSet."""
    key = key_of("CloneSet", new)
    for name in _list_added_names(old, new):
        if (pod := state.pod(f"{key[1]}/{name}")) is None:
            if _has_all_pods(state, key):
                yield invalid_value(_PATH, name, "no such pod exists")
        elif pod.is_terminating:
            yield invalid_value(_PATH, name, "the pod is being deleted already")
        elif controller_of(pod) != key:
            yield invalid_value(_PATH, name, "the pod does not belong to this CloneSet")


def list_omitted_pods(state: SimulationState, old: Manifest, new: Manifest) -> list[str]:
    """Return the new names that cannot be checked, because the input may lack their pods."""
    key = key_of("CloneSet", new)
    absent = [name for name in _list_added_names(old, new) if state.pod(f"{key[1]}/{name}") is None]
    return absent if absent and not _has_all_pods(state, key) else []


def _has_all_pods(state: SimulationState, key: ObjectKey) -> bool:
    workload = state.cluster.get(*key)
    return (
        workload is None or is_listed(state, "Pod", key[1]) or (is_hand_written(state) and not is_from_server(workload))
    )


def _list_added_names(old: Manifest, new: Manifest) -> list[str]:
    if not str(new.get("apiVersion")).endswith("/v1alpha1"):
        return []
    before, after = (
        read_field(get_mapping(manifest, "spec", "scaleStrategy").get("podsToDelete"), list[str], [])
        for manifest in (old, new)
    )
    return sorted(set(after) - set(before))
