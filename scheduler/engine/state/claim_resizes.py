"""Checks a change to a PersistentVolumeClaim's size or attributes class."""

from collections.abc import Iterator
from typing import cast

from scheduler.engine.admission.limit_ranges import check_limit_range, get_resources
from scheduler.engine.admission.rejections import Rejected
from scheduler.engine.errors import Invalid
from scheduler.engine.objects import (
    LimitRange,
    PersistentVolume,
    PersistentVolumeClaim,
    Quantity,
    StorageClass,
    decode,
    merge_patch,
)
from scheduler.engine.objects.base import Manifest, namespace_of
from scheduler.engine.objects.storage import CLASS
from scheduler.engine.state.listing import is_from_server, is_missing
from scheduler.engine.state.policies import Policies
from scheduler.engine.state.state import SimulationState
from scheduler.engine.validation.rules import forbidden
from scheduler.engine.values.quantity import parse, subtract

_PATH = "spec.resources.requests.storage"


def validate_claim_update(
    state: SimulationState, old: Manifest, new: Manifest, *, is_complete: bool = False
) -> Iterator[Invalid]:
    """`is_complete` means that a StorageClass which the state lacks does not exist."""
    claim, before, after = _decode_claim(old), read_size(old), read_size(new)
    volume = cast(PersistentVolume | None, state.cluster.get("PersistentVolume", "", claim.spec.volume_name or ""))
    if not _is_bound(claim, is_complete):
        if parse(before) != parse(after):
            yield forbidden(_PATH, "only a bound claim can be resized")
        if claim.spec.volume_attributes_class_name != _decode_claim(new).spec.volume_attributes_class_name:
            yield forbidden("spec.volumeAttributesClassName", "only that of a bound claim can change")
    elif parse(after) < parse(before):
        capacity = (volume.spec.capacity or {}).get("storage", before) if volume else before
        if parse(after) <= parse(capacity):  # a larger one takes back an expansion that failed
            yield forbidden(_PATH, f"field can not be less than its previous value, {before}")
    elif parse(after) > parse(before):
        if not _may_expand(state, read_class_name(old), is_complete):
            yield Rejected("only a claim whose StorageClass has allowVolumeExpansion can be resized", _PATH)
        else:
            yield from _validate_growth(state, old, new)


def read_size(claim: Manifest) -> Quantity:
    return get_resources(_decode_claim(claim).spec.resources, "requests").get("storage", 0)


def read_class_name(manifest: Manifest) -> str:
    claim = _decode_claim(manifest)
    return claim.annotations.get(CLASS, claim.spec.storage_class_name) or ""


def build_size_patch(size: Quantity) -> Manifest:
    return {"spec": {"resources": {"requests": {"storage": size}}}}


def _decode_claim(manifest: Manifest) -> PersistentVolumeClaim:
    return cast(PersistentVolumeClaim, decode("PersistentVolumeClaim", manifest))


def _is_bound(claim: PersistentVolumeClaim, is_complete: bool) -> bool:
    """A hand-written claim may name its volume without stating a phase."""
    if not claim.spec.volume_name:
        return False
    is_reported = is_complete or is_from_server(claim)
    return not is_reported or (claim.status is not None and claim.status.phase == "Bound")


def _may_expand(state: SimulationState, name: str, is_complete: bool) -> bool:
    storage_class = state.cluster.get("StorageClass", "", name)
    if isinstance(storage_class, StorageClass):
        return storage_class.allow_volume_expansion is True
    return bool(name) and not is_complete and not is_missing(state, "StorageClass", "", name)


def _validate_growth(state: SimulationState, old: Manifest, new: Manifest) -> Iterator[Invalid]:
    growth = _decode_claim(merge_patch(old, build_size_patch(subtract(read_size(new), read_size(old)))))
    for limit_range in state.list_namespace("LimitRange", namespace_of(growth)):
        yield from map(Rejected, check_limit_range(cast(LimitRange, limit_range), _decode_claim(new)))
    for quota in Policies(state).list_quotas(namespace_of(growth)):
        quota.hard = {name: amount for name, amount in quota.hard.items() if name.endswith("requests.storage")}
        if error := quota.check_capacity(growth):
            yield Rejected(error)
