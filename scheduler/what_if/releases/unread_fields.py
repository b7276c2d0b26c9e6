"""Rebuilds the spec of an object of which the simulation holds only the fields that the engine reads.

The others come from kubectl's last-applied annotation. Without that they are taken to be as the release states them.
"""

from collections.abc import Iterator
from typing import Any

import msgspec

from scheduler.analysis.caveats.records import Caveat, format_title
from scheduler.engine.admission.writes import fill_pull_policies
from scheduler.engine.formatting import list_some
from scheduler.engine.objects import ObjectKey, copy_without_nulls, decode, merge_patch
from scheduler.engine.objects.base import Manifest
from scheduler.engine.objects.field_sets import LAST_APPLIED, identify_item
from scheduler.engine.objects.placeholders import NEEDS_PERMISSION, is_placeholder
from scheduler.engine.state.state import SimulationState
from scheduler.engine.validation.structs.storage import normalize_data_source

PARTLY_READ_KINDS = ("Node", "PersistentVolume", "PersistentVolumeClaim", "Pod", "Service", "VolumeAttachment")
_MUTABLE = {"mountOptions", "persistentVolumeReclaimPolicy"}  # of a PersistentVolume


def restore_unread_fields(kind: str, live: Manifest, manifest: Manifest) -> Manifest:
    applied = _read_applied(kind, live, manifest)
    source = copy_without_nulls(applied or manifest)
    if kind == "Service" and not applied:  # its unread fields may all change
        is_local = live.get("spec", {}).get("healthCheckNodePort")
        return merge_patch(live, {"spec": {"externalTrafficPolicy": "Local"}}) if is_local else live
    read = _select_read(kind, source, live)
    spec = _add_unread(copy_without_nulls(live.get("spec", {})), source.get("spec"), read, "spec")
    if kind == "Pod":
        fill_pull_policies(spec)
    elif kind == "PersistentVolumeClaim":
        spec = normalize_data_source(spec)
    return live | {"spec": spec}


def judge_unread_fields(
    state: SimulationState, key: ObjectKey, manifest: Manifest, *, may_remove: bool
) -> Iterator[Caveat]:
    """Yield an unknown if the update may change an immutable field whose present value is not known.

    `may_remove` means that the tool removes the fields of its last manifest, which the input does not show.
    """
    kind = key[0]
    if kind not in ("PersistentVolume", "PersistentVolumeClaim", "Pod"):
        return
    live = msgspec.to_builtins(state.cluster.get(*key))
    if _read_applied(kind, live, manifest):
        return
    names = set(_list_unread(manifest.get("spec"), _select_read(kind, manifest, live))) - _MUTABLE
    is_masked = is_placeholder(live["metadata"].get("annotations", {}).get(LAST_APPLIED))
    if names:
        change = f"changes its {list_some(sorted(names))}"
    elif kind == "Pod" and (may_remove or is_masked or state.settings.get_coverage().is_redacted):
        change = "removes a field such as a command"
    else:
        return
    text = f"{format_title(key)} exists, and is refused if the release {change}"
    if is_masked:
        yield Caveat.unknown("masked-value", f"{text}. {NEEDS_PERMISSION}", subject=key)
    else:
        text += ". Podium needs the present values in kubectl's last-applied annotation."
        yield Caveat.unknown("uncompared-fields", text, subject=key)


def _read_applied(kind: str, live: Manifest, manifest: Manifest) -> Manifest | None:
    """Return the last-applied manifest, unless the new one is a copy of the pod with what admission has added."""
    text = live["metadata"].get("annotations", {}).get(LAST_APPLIED, "")
    try:
        applied: Manifest = copy_without_nulls(msgspec.json.decode(text, type=Manifest))
        decode(kind, applied)
    except msgspec.DecodeError, RecursionError:
        return None
    if kind == "Pod" and (_name_parts(live) - _name_parts(applied)) & _name_parts(manifest):
        return None
    return applied if "spec" in applied else None


def _name_parts(pod: Manifest) -> set[tuple[str, str]]:
    spec = pod.get("spec", {})
    lists = ("containers", "initContainers", "volumes")
    return {(name, item.get("name", "")) for name in lists for item in spec.get(name) or ()}


def _select_read(kind: str, manifest: Manifest, live: Manifest) -> Any:
    """A real pod always names its ServiceAccount, so a `live` one without it has lost that, as by anonymising."""
    read = msgspec.to_builtins(decode(kind, manifest)).get("spec", {})
    if not live.get("spec", {}).get("serviceAccountName"):
        read.pop("serviceAccountName", None)
    return read


def _add_unread(live: Any, whole: Any, read: Any, name: str) -> Any:
    """Return `live` with the parts of `whole` that `read`, which is the engine's view of it, lacks."""
    if all(isinstance(value, dict) for value in (live, whole, read)):
        unread = {field: value for field, value in whole.items() if field not in read}
        return unread | {field: _add_unread(live[field], whole.get(field), read.get(field), field) for field in live}
    if all(isinstance(value, list) for value in (live, whole, read)):
        pairs = {_identify_item(item, name): (item, view) for item, view in zip(whole, read, strict=True)}
        return [_add_unread(item, *pairs.get(_identify_item(item, name), (None, None)), "") for item in live]
    return live


def _identify_item(item: Any, list_name: str) -> str:
    return identify_item(list_name, item) or str(item)


def _list_unread(whole: Any, read: Any) -> Iterator[str]:
    if isinstance(whole, dict) and isinstance(read, dict):
        for name, value in whole.items():
            if name in read:
                yield from _list_unread(value, read[name])
            elif value is not None:
                yield name
    elif isinstance(whole, list) and isinstance(read, list):
        for pair in zip(whole, read, strict=True):
            yield from _list_unread(*pair)
