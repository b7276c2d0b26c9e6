"""Creates, updates and deletes the Kubernetes objects of a stored cluster, as kubectl would."""

from collections.abc import Callable, Iterable, Mapping
from copy import deepcopy
from functools import partial
from itertools import chain
from typing import Any

from scheduler.engine.admission.new_pods import is_unapplied
from scheduler.engine.commands import (
    AT_ONCE_IF_READY,
    OWN_GRACE_PERIOD,
    CreateObject,
    DeleteNodes,
    DeleteObject,
    InitializeObjects,
    UpdateObject,
)
from scheduler.engine.controllers.deletions import name_deleter
from scheduler.engine.controllers.initialization import needs_initializing
from scheduler.engine.errors import Invalid, Refused
from scheduler.engine.events import Event as Happened
from scheduler.engine.events import ObjectAdded
from scheduler.engine.formatting import format_name
from scheduler.engine.objects import ObjectKey, key_of
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.simulation.time import separate_arrival
from scheduler.engine.state.policies import check_deletion, check_update, explain_refusal
from scheduler.engine.state.policy_rulings import has_policies
from scheduler.manifests.admit import Admission, kind_of
from scheduler.services.writing.commit import Committed, write
from scheduler.services.writing.projection.tables import load_manifest


class ObjectModified(Refused):
    """Raised when an object was modified after the caller read it. Nothing was written."""


Edit = Callable[[dict[str, Any]], dict[str, Any]]
OnInvalid = Callable[[int, Invalid], None]


def objects_apply(
    cluster_id: int, manifests: Iterable[dict[str, Any]], actor: str = "", on_invalid: OnInvalid | None = None
) -> Committed:
    """Create or replace the given objects atomically.

    Raises `Invalid` for a manifest that the API server would reject. With `on_invalid`, that manifest is reported by
    index and skipped instead.
    """
    return write(cluster_id, partial(apply_manifests, manifests=list(manifests), on_invalid=on_invalid), actor=actor)


def apply_manifests(
    simulation: Simulation,
    manifests: list[dict[str, Any]],
    on_invalid: OnInvalid | None = None,
    *,
    prepared: bool = False,
    keeps_order: bool = False,
) -> list[Happened]:
    """Do `objects_apply` to a simulation, and return the events without storing them."""
    applied = [
        _apply_one(simulation, index, one, on_invalid, prepared, keeps_order) for index, one in enumerate(manifests)
    ]
    keys = [
        key_of(kind_of(one), one)
        for one, events in zip(manifests, applied, strict=True)
        if events and isinstance(events[0].happening, ObjectAdded) and needs_initializing(one)
    ]
    return [*chain.from_iterable(applied), *simulation.handle(InitializeObjects(tuple(keys)))]


def _apply_one(
    simulation: Simulation,
    index: int,
    manifest: dict[str, Any],
    on_invalid: OnInvalid | None,
    prepared: bool = False,
    keeps_order: bool = False,
) -> list[Happened]:
    try:
        kind, admitted, exists = admit_manifest(simulation, manifest, prepared)
    except Invalid as error:
        if on_invalid is None:
            raise
        on_invalid(index, error)
        return []
    if keeps_order and kind == "Pod" and not exists:
        separate_arrival(simulation)
    return simulation.handle(UpdateObject(kind, admitted) if exists else CreateObject(kind, admitted))


def admit_manifest(
    simulation: Simulation, manifest: dict[str, Any], prepared: bool = False
) -> tuple[str, dict[str, Any], bool]:
    """Do `Admission.apply`, and check quotas and policies too. Nothing is changed. Raises `Invalid`."""
    kind, admitted, exists = Admission(simulation, prepared).apply(deepcopy(manifest) if prepared else manifest)
    if not exists:
        _check_policies(simulation, kind, manifest, admitted)
    elif has_policies(simulation):
        check_update(simulation, kind, admitted, simulation.get_manifest(key_of(kind, admitted)))
    return kind, admitted, exists


def _check_policies(simulation: Simulation, kind: str, manifest: dict[str, Any], admitted: dict[str, Any]) -> None:
    """Raise Invalid if a quota, a LimitRange or a policy forbids a new object that no real cluster has admitted."""
    if is_unapplied(manifest) and (error := explain_refusal(simulation, kind, admitted)):
        raise Invalid(error)


def object_replace(cluster_id: int, manifest: dict[str, Any], expected: dict[str, Any], actor: str = "") -> Committed:
    """Replace an object if its stored manifest still equals `expected`, or else raise `ObjectModified`.

    Also raises `Invalid` and `Refused`.
    """
    return save_objects(cluster_id, [manifest], {key_of(kind_of(manifest), manifest): expected}, actor)


def save_objects(
    cluster_id: int,
    manifests: list[dict[str, Any]],
    expected: Mapping[ObjectKey, dict[str, Any]],
    actor: str = "",
    *,
    prepared: bool = False,
) -> Committed:
    """Replace the objects whose stored manifests are `expected`, and create the others, as one edit.

    `prepared` manifests are valid and free of nulls. Raises `ObjectModified`, `Invalid` and `Refused`.
    """
    keys = [key_of(kind_of(manifest), manifest) for manifest in manifests]

    def refuse(index: int, error: Invalid) -> None:
        raise Invalid(str(error), f"{keys[index][0]} {format_name(keys[index])}")

    def decide(simulation: Simulation) -> list[Happened]:
        for key in keys:
            if key in expected and manifest_of(cluster_id, key) != expected[key]:
                raise ObjectModified(f"{key[0]} {key[2]} has been modified; nothing was written.")
            if key not in expected and simulation.cluster.get(*key) is not None:
                raise ObjectModified(f"{key[0]} {key[2]} already exists; nothing was written.")
        return apply_manifests(
            simulation, manifests, refuse if len(keys) > 1 else None, prepared=prepared, keeps_order=True
        )

    return write(cluster_id, decide, actor=actor)


def objects_change(cluster_id: int, keys: Iterable[ObjectKey], edit: Edit, actor: str = "") -> Committed:
    """Edit existing objects in one commit. `edit` receives a copy of each stored manifest and returns the new one.

    Nothing is written for an object that `edit` leaves as it is.
    """
    return write(cluster_id, partial(change_manifests, keys=list(keys), edit=edit), actor=actor)


def change_manifests(simulation: Simulation, keys: list[ObjectKey], edit: Edit) -> list[Happened]:
    """Do `objects_change` to a simulation that has its stored manifests, and return the events without storing them."""
    if missing := next((key for key in keys if simulation.cluster.get(*key) is None), None):
        raise Refused(f"{missing[0]} {format_name(missing)} not found.")
    stored = [simulation.get_manifest(key) for key in keys]
    manifests = [edited for manifest in stored if (edited := edit(deepcopy(manifest))) != manifest]
    return [event for index, one in enumerate(manifests) for event in _apply_one(simulation, index, one, None)]


def manifest_of(cluster_id: int, key: ObjectKey) -> dict[str, Any]:
    """Return an object's stored manifest. Raises `Refused` if there is no such object."""
    manifest = load_manifest(cluster_id, key)
    if manifest is None:
        raise Refused(f"{key[0]} {format_name(key)} not found.")
    return manifest


def objects_delete(
    cluster_id: int,
    keys: Iterable[ObjectKey],
    actor: str = "",
    *,
    grace_period_seconds: int = 0,
    requeues: bool = True,
    forces: bool = True,
) -> Committed:
    """Delete several objects atomically. An object that this call already deleted along with its owner is skipped.

    Running pods are Terminating for `grace_period_seconds`, except on a deleted node. With -1, each has its own grace
    period, if the cluster uses those. Without `forces`, 0 means -1 on a node that is not ready.
    `requeues` is that of `DeleteNodes`.
    """
    if grace_period_seconds < OWN_GRACE_PERIOD:
        raise Invalid("must be a number of seconds, or -1 for each pod's own", "grace_period_seconds")
    seconds = grace_period_seconds or (0 if forces else AT_ONCE_IF_READY)
    decide = partial(delete_objects, keys=list(keys), grace_seconds=seconds, requeues=requeues)
    return write(cluster_id, decide, actor=actor)


def delete_objects(
    simulation: Simulation,
    keys: list[ObjectKey],
    grace_seconds: int,
    requeues: bool = True,
    *,
    is_foreground: bool = False,
) -> list[Happened]:
    """Do `objects_delete` to a simulation, and return the events without storing them."""
    events: list[Happened] = []
    missing = {key for key in keys if simulation.cluster.get(*key) is None}
    for key in keys:
        check_deletion(simulation, key)
    for key in keys:
        if key in missing or simulation.cluster.get(*key) is not None:
            deleter = name_deleter(simulation, key)
            deletion = DeleteObject(*key, by=deleter, grace_seconds=grace_seconds, is_foreground=is_foreground)
            events += simulation.handle(DeleteNodes((key[2],), requeues) if key[0] == "Node" else deletion)
    return events
