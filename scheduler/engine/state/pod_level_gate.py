"""Decides whether a cluster's API server drops pod-level resources."""

from msgspec import to_builtins

from scheduler.engine.admission.pod_level_gate import (
    PATHS,
    has_pod_level_resources,
    is_gate_off_by_default,
    remove_pod_level_resources,
)
from scheduler.engine.cluster.listing import is_from_server
from scheduler.engine.objects import KubernetesObject, ObjectKey, Pod, key_of
from scheduler.engine.objects.base import Manifest
from scheduler.engine.objects.kinds import identify_kind
from scheduler.engine.state.state import SimulationState


def drops_pod_level_resources(state: SimulationState, key: ObjectKey | None = None) -> bool:
    """Return whether a write loses the field.

    It stays if the stored object `key` has it, or if a real object shows that the cluster has switched the gate on.
    """
    if not is_gate_off_by_default(state.settings.behavior):
        return False
    if key and (stored := state.cluster.get(*key)) and _has_field(key[0], stored):
        return False
    return not any(_has_field(kind, one) and is_from_server(one) for kind in PATHS for one in state.objects(kind))


def apply_pod_level_gate(state: SimulationState, manifest: Manifest) -> Manifest:
    """Return a manifest or a patch without its pod-level resources if the cluster drops them, or else as it is."""
    if not is_gate_off_by_default(state.settings.behavior):
        return manifest
    kind = identify_kind(manifest)
    if has_pod_level_resources(kind, manifest) and drops_pod_level_resources(state, key_of(kind, manifest)):
        return remove_pod_level_resources(kind, manifest)
    return manifest


def _has_field(kind: str, stored: KubernetesObject) -> bool:
    if isinstance(stored, Pod):
        return stored.spec.resources is not None
    return has_pod_level_resources(kind, to_builtins(stored))
