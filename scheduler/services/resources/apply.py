"""Applying YAML or JSON text to a stored cluster. The text is read as an import would read it."""

from collections.abc import Mapping

import msgspec

from scheduler.engine.errors import Invalid
from scheduler.engine.objects import ObjectKey, merge_patch
from scheduler.engine.objects.base import Manifest
from scheduler.engine.objects.field_sets import LAST_APPLIED
from scheduler.engine.objects.sensitive_values import MASK
from scheduler.engine.state.owners import MANAGED
from scheduler.engine.validation.equivalence import are_equivalent
from scheduler.manifests.admit import InvalidObject
from scheduler.manifests.limits import MIB, Limits
from scheduler.manifests.order import rank_of
from scheduler.manifests.reading import Reader, about
from scheduler.manifests.sensitive import count_masks, restore_values
from scheduler.manifests.sources import Source
from scheduler.services.resources.objects import objects_apply
from scheduler.what_if.releases.merge import merge_workload

LIMITS = Limits(total_bytes=4 * MIB, objects=1_000, files=100)
_UNRESTORABLE = f"contains {MASK}, but there is no stored value to keep. Replace it with the real value."
MISPLACED_CONFIGURATION = "The scheduler configuration was not applied. It belongs on the Profiles page, as YAML."


def read_manifests(text: bytes) -> tuple[dict[ObjectKey, Manifest], list[str]]:
    """Parse YAML or JSON, and return its objects in the order in which to apply
    them, and warnings. Raises `Invalid`.
    """
    reader = Reader(LIMITS)
    reader.read([Source("body", content=text)])
    warnings = check_objects(reader)
    if errors := list(reader.report.faults):
        places = (", ".join(filter(None, (one.object, f"line {one.line}" if one.line else ""))) for one in errors)
        raise InvalidObject([Invalid(one.message, place or "body") for one, place in zip(errors, places, strict=True)])
    if not reader.entries:
        raise Invalid(" ".join(["contains no objects to apply.", *warnings]), "body")
    return {
        key: reader.entries[key].manifest for key in sorted(reader.entries, key=lambda key: rank_of(key[0]))
    }, warnings


def check_objects(reader: Reader, kube_version: str | None = None) -> list[str]:
    """Have a reader check its objects as additions to a stored cluster, and return its warnings."""
    for entry in reader.entries.values():
        entry.needs_class = ""  # the cluster may have the PriorityClass; admission checks that
    reader.check(kube_version)
    warnings = [f"Skipped {kind} ({count}): {why}." for (kind, why), count in reader.report.ignored.items()]
    warnings += map(str, [*reader.warnings.notices(), *reader.unknown.list_notices()])
    if reader.configurations:
        warnings.append(MISPLACED_CONFIGURATION)
    return warnings


def apply_manifests(
    cluster_id: int,
    manifests: Mapping[ObjectKey, Manifest],
    stored: Mapping[ObjectKey, Manifest | None],
    actor: str,
    *,
    merge: bool = False,
) -> tuple[int, dict[ObjectKey, str]]:
    """Apply manifests atomically. Return the latest event number and the action taken for each object.

    An action is "created", "replaced", "merged" or "unchanged". `stored` has the current manifests, which supply the
    masked values. With `merge`, existing workloads are merged as in a what-if release. Raises `Invalid`, `Refused`.
    """
    restored = {key: _restore_masked(key, manifest, stored[key]) for key, manifest in manifests.items()}
    merged = {key: _merge(old, restored[key]) for key, old in stored.items() if merge and old and key[0] in MANAGED}
    restored |= merged
    keys = [key for key in restored if restored[key] != stored[key]]

    def refuse(index: int, error: Invalid) -> None:
        raise Invalid(str(error), about(keys[index]))

    committed = objects_apply(cluster_id, (restored[key] for key in keys), actor, refuse)
    actions = dict.fromkeys(manifests, "unchanged")
    actions.update(
        {key: "created" if stored[key] is None else "merged" if key in merged else "replaced" for key in keys}
    )
    return committed.last_seq, actions


def _merge(stored: Manifest, manifest: Manifest) -> Manifest:
    """Merge a manifest into a stored workload and update its last-applied annotation. Return `stored` if unchanged."""
    merged = merge_workload(stored, manifest)
    annotations = merged["metadata"]["annotations"]
    if LAST_APPLIED in annotations:
        applied = merge_patch(manifest, {"metadata": {"annotations": {LAST_APPLIED: None}}, "status": None})
        annotations[LAST_APPLIED] = msgspec.json.encode(applied).decode()
    keeps_template = merged["spec"].get("template") == stored.get("spec", {}).get("template")
    return stored if keeps_template and are_equivalent(merged, stored) else merged


def _restore_masked(key: ObjectKey, manifest: Manifest, stored: Manifest | None) -> Manifest:
    try:
        restored = restore_values(manifest, stored) if stored is not None else manifest
    except Invalid as error:
        raise Invalid(str(error), about(key)) from None
    if count_masks(restored) > count_masks(stored):
        raise Invalid(_UNRESTORABLE, about(key))
    return restored
