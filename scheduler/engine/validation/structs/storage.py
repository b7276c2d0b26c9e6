"""The rules of claims, PersistentVolumes and StorageClasses."""

from collections.abc import Iterable, Iterator
from functools import partial

import msgspec

from scheduler.engine.errors import Invalid
from scheduler.engine.objects import LabelSelector
from scheduler.engine.objects.base import Manifest, read_field
from scheduler.engine.validation.affinity import validate_label_selector
from scheduler.engine.validation.rules import (
    check_syntax,
    forbidden,
    invalid_value,
    required,
    unique,
)
from scheduler.engine.validation.structs.fields import (
    Complaints,
    Rules,
    check_optional_name,
    check_positive,
    nest_errors,
    require_distinct,
    require_one,
)
from scheduler.engine.values.syntax import (
    check_dns_subdomain,
    check_qualified_name,
)

VOLUME_SETTINGS = (
    "accessModes", "capacity", "claimRef", "mountOptions", "nodeAffinity", "persistentVolumeReclaimPolicy",
    "storageClassName", "volumeAttributesClassName", "volumeMode",
)  # fmt: skip
"""Any other field of a PersistentVolume's spec is its source."""
_ACCESS_MODES = ("ReadOnlyMany", "ReadWriteMany", "ReadWriteOnce", "ReadWriteOncePod")
_VOLUME_MODES = ("Block", "Filesystem")
_CLAIM = "PersistentVolumeClaim"


def normalize_data_source(spec: Manifest) -> Manifest:
    """Return a claim's spec with its source in both fields. Alone, a `dataSource` of a custom kind is dropped."""
    if "dataSourceRef" in spec:
        return {"dataSource": spec["dataSourceRef"]} | spec
    if (source := read_field(spec.get("dataSource"), dict[str, str], None)) is None:
        return spec
    if (source.get("apiGroup", ""), source.get("kind")) in (
        ("", _CLAIM),
        ("snapshot.storage.k8s.io", "VolumeSnapshot"),
    ):
        return spec | {"dataSourceRef": source}
    return {name: value for name, value in spec.items() if name != "dataSource"}


def _validate_access_modes(spec: Manifest) -> Iterator[Invalid]:
    modes = set(spec.get("accessModes", ()))
    if not modes:
        yield required("accessModes", "at least 1 access mode is required")
    elif "ReadWriteOncePod" in modes and len(modes) > 1:
        yield forbidden("accessModes", "may not use ReadWriteOncePod with other access modes")


def _validate_size(path: str, amounts: Manifest) -> Iterable[Invalid]:
    return check_syntax(path, amounts["storage"], check_positive) if "storage" in amounts else [required(path)]


def _validate_claim(spec: Manifest) -> Iterator[Invalid]:
    yield from _validate_size("resources[storage]", spec["resources"].get("requests", {}))
    yield from validate_label_selector("selector", msgspec.convert(spec.get("selector", {}), LabelSelector))
    sources = {name: spec[name] for name in ("dataSource", "dataSourceRef") if name in spec}
    for name, source in sources.items():
        yield from nest_errors(name, Rules(needs="name kind", apiGroup=check_optional_name).validate(source))
        if not source.get("apiGroup") and source.get("kind", _CLAIM) != _CLAIM:
            yield invalid_value(name, source["kind"], f"must be a {_CLAIM} unless it has an apiGroup")
    if len({(source.get("apiGroup"), source.get("kind"), source.get("name")) for source in sources.values()}) > 1:
        yield forbidden("dataSource", "must match dataSourceRef")


def _validate_volume(volume: Manifest) -> Iterator[Invalid]:
    spec = volume["spec"]
    yield from _validate_size("spec.capacity[storage]", spec.get("capacity", {}))
    if spec.get("capacity", {}).keys() - {"storage"}:
        yield forbidden("spec.capacity", "may only have storage")
    yield from nest_errors("spec", require_one(spec.keys() - VOLUME_SETTINGS, "volume type"))
    if "local" in spec and "nodeAffinity" not in spec:
        yield required("spec.nodeAffinity", "Local volume requires node affinity")


def _validate_topology_values(requirement: Manifest) -> Iterator[Invalid]:
    return unique("values", requirement.get("values", ()))


def _validate_topologies(storage_class: Manifest) -> Iterator[Invalid]:
    terms = storage_class.get("allowedTopologies", ())
    return unique("allowedTopologies", [msgspec.json.encode(term, order="sorted").decode() for term in terms])


def _check_provisioner(name: str) -> Complaints:
    return check_qualified_name(name.lower())


RULES = {
    "PersistentVolume": Rules(_validate_volume),
    "PersistentVolumeClaimSpec": Rules(
        _validate_access_modes,
        _validate_claim,
        accessModes=_ACCESS_MODES,
        storageClassName=check_optional_name,
        volumeAttributesClassName=check_optional_name,
        volumeMode=_VOLUME_MODES,
    ),
    "PersistentVolumeSpec": Rules(
        _validate_access_modes,
        accessModes=_ACCESS_MODES,
        persistentVolumeReclaimPolicy=("Delete", "Recycle", "Retain"),
        storageClassName=check_dns_subdomain,
        volumeAttributesClassName=check_dns_subdomain,
        volumeMode=_VOLUME_MODES,
    ),
    "StorageClass": Rules(
        _validate_topologies,
        needs="provisioner",
        provisioner=_check_provisioner,
        reclaimPolicy=("", "Delete", "Retain"),
        volumeBindingMode=("Immediate", "WaitForFirstConsumer"),
    ),
    "TopologySelectorLabelRequirement": Rules(_validate_topology_values, needs="key values", key=check_qualified_name),
    "TopologySelectorTerm": Rules(
        partial(require_distinct, name="matchLabelExpressions", key="key"), needs="matchLabelExpressions"
    ),
    "VolumeNodeAffinity": Rules(needs="required"),
}
