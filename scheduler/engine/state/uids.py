"""Gives a recreated object a new UID.

Podium derives a UID from the object's name, so that the same input gives the same run, and the objects in one file can
refer to each other. An object that would repeat a deleted one's UID gets a number: `uid-default-web_2`.
A real cluster's UID is never changed, because other objects of the same input may refer to it.
"""

from scheduler.engine.objects import KubernetesObject, ObjectKey, Pod
from scheduler.engine.objects.base import Manifest
from scheduler.engine.objects.kinds import key_of
from scheduler.engine.objects.uids import derive_uid, number_uid, split_uid
from scheduler.engine.state.state import SimulationState

_KEPT_UIDS = 2_000


def retire_uid(state: SimulationState, key: ObjectKey, deleted: KubernetesObject) -> None:
    """Remember the UID of a deleted object, if another could be given the same."""
    if not deleted.uid and key[0] == "Event":  # a mirror deletes these without end
        return
    stem, number = split_uid(deleted.uid or derive_uid(key))
    is_generated = isinstance(deleted, Pod) and not stem.endswith(f"-{key[2]}")  # see `controllers.names`
    if is_generated or not stem.startswith("uid-"):
        return
    retired = state.retired_uids
    retired[stem] = max(number, retired.pop(stem, 0))
    if len(retired) > 2 * _KEPT_UIDS:  # a trace deletes pods without end, and each checkpoint has this
        state.retired_uids = dict(list(retired.items())[-_KEPT_UIDS:])


def renew_uid(state: SimulationState, kind: str, manifest: Manifest) -> Manifest:
    """Return a new object's manifest itself, or a copy with the next UID if a deleted object had its own."""
    if not state.retired_uids:
        return manifest
    stem, number = split_uid(manifest["metadata"].get("uid") or derive_uid(key_of(kind, manifest)))
    last_number = state.retired_uids.get(stem, 0)
    if number > last_number:
        return manifest
    return {**manifest, "metadata": {**manifest["metadata"], "uid": number_uid(stem, last_number + 1)}}
