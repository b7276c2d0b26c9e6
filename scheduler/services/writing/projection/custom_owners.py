"""Finds `owner_kind` for an object whose controller is a custom resource.

Of the groups that define a kind, one stores its objects as `Kind` and the others as `Kind.group`. Only the state tells
which, so the column changes when an owner or its namesake comes or goes.
"""

from collections.abc import Iterable

from scheduler.engine.objects import KINDS, ObjectKey, Opaque, api_kind
from scheduler.engine.objects.base import get_controller
from scheduler.engine.objects.kinds import kind_of
from scheduler.engine.state.definitions import is_in_group
from scheduler.engine.state.state import SimulationState
from scheduler.models import KubeObject


def find_owner_kind(state: SimulationState, key: ObjectKey) -> str:
    """Return an object's `owner_kind` column: the kind under which its controller is stored, or "" if it has none."""
    return _resolve_kind(state, key)[: KubeObject._meta.get_field("owner_kind").max_length]


def _resolve_kind(state: SimulationState, key: ObjectKey) -> str:
    """Return the kind under which to look for the object's controller, or "" if the object is gone or has none.

    For a custom resource, it is `Kind.group` if the owner is stored so, or if its namesake under `Kind` is of another
    group.
    """
    member = state.cluster.get(*key)
    if member is None or (owner := get_controller(member)) is None:
        return ""
    kind, group = kind_of(owner.api_version, owner.kind), owner.api_version.rpartition("/")[0]
    if kind in KINDS or not group:
        return kind
    qualified, namesake = f"{owner.kind}.{group}", state.cluster.get(kind, key[1], owner.name)
    is_foreign = isinstance(namesake, Opaque) and namesake.api_version and not is_in_group(namesake, group)
    return qualified if is_foreign or state.cluster.get(qualified, key[1], owner.name) else kind


def find_dependents_owner_kinds(state: SimulationState, changed: Iterable[ObjectKey]) -> dict[ObjectKey, str]:
    """Return the `owner_kind` of each object that may name one of the changed custom resources."""
    return {
        key: find_owner_kind(state, key)
        for kind, namespace, name in changed
        if kind not in KINDS
        for key in state.cluster.dependents.get_dependents(api_kind(kind), name)
        if (key[1] or "default") == namespace
    }
