"""Works out what applying a manifest makes of an object that exists: which fields stay, and in which order."""

from collections import deque
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from typing import Any, cast

import msgspec

from scheduler.engine.controllers import injection
from scheduler.engine.objects import copy_without_nulls, kind_of
from scheduler.engine.objects.base import Manifest, read_field
from scheduler.engine.objects.field_sets import (
    LAST_APPLIED,
    FieldSet,
    Manager,
    Splitter,
    get_merge_key,
    get_part_name,
    join_fields,
    list_fields,
    read_managers,
    split_applied_value,
    split_value,
)
from scheduler.engine.uniteddeployment.templates import is_same_template
from scheduler.engine.uniteddeployment.versions import convert_update_strategy
from scheduler.engine.validation.equivalence import are_equivalent

_RESTARTED = {"template": {"metadata": {"annotations": {"kubectl.kubernetes.io/restartedAt": ""}}}}
UNCLAIMED_FIELDS = list_fields({"spec": {"replicas": 0, "progressDeadlineSeconds": 0, **_RESTARTED}})
"""What a tool is not taken to have set, unless that is recorded."""
_STRATEGIES = ("strategy", "updateStrategy")


@dataclass(frozen=True, slots=True)
class Ownership:
    """How a tool updates one object. It removes the fields of `own` that its manifest lacks, unless `others` set them.

    `is_forced` means that a server-side apply takes over the fields of others instead of failing. `applier` is
    the manager's name if the tool has applied the object server-side before. `splitter` says which values have parts.
    `former` are managers whose fields it takes over, but must not change in the same apply.
    """

    own: FieldSet
    others: Sequence[Manager] = ()
    is_server_side: bool = False
    is_forced: bool = False
    applier: str = ""
    splitter: Splitter | None = None
    former: Sequence[Manager] = ()

    @property
    def split(self) -> Splitter:
        return self.splitter or (split_applied_value if self.is_server_side else split_value)


def claim_all_fields(live: Manifest) -> Ownership:
    """Return the ownership of a tool that set everything, except the replicas, the deadline and the last restart."""
    return Ownership(list_fields(live), [Manager("", UNCLAIMED_FIELDS)])


def merge_workload(live: Manifest, new: Manifest, ownership: Ownership | None = None) -> Manifest:
    """Return the workload after the update. Its pod template stays the same object if nothing in it changes.

    Without an `ownership`, this is `kubectl apply` if that created the workload. Otherwise the spec is replaced.
    """
    if ownership is None:
        applied = [Ownership(found.fields) for found in read_managers(live) if found.name == LAST_APPLIED]
        ownership = applied[0] if applied else claim_all_fields(live)
    old, annotations = live.get("spec") or {}, live["metadata"].get("annotations") or {}
    kind = kind_of(new["apiVersion"], new["kind"])
    if kind == "CloneSet" and old.get("updateStrategy") and live.get("apiVersion") not in (None, new["apiVersion"]):
        old = old | {"updateStrategy": convert_update_strategy(old["updateStrategy"], new["apiVersion"])}
    spec = merge_object({"spec": old}, {"spec": new.get("spec") or {}}, ownership)["spec"]
    if "template" in spec and "template" in old and is_same_template(kind, old["template"], spec["template"]):
        spec["template"] = old["template"]
    metadata = {**live["metadata"], "labels": new["metadata"].get("labels") or {}}
    both = annotations | (new["metadata"].get("annotations") or {})
    metadata["annotations"] = {key: value for key, value in both.items() if key != injection.ANNOTATION}
    if text := annotations.get(injection.ANNOTATION):
        metadata["annotations"][injection.ANNOTATION] = _carry_injected(text, old, spec)
    return {"apiVersion": new["apiVersion"], "kind": new["kind"], "metadata": metadata, "spec": spec}


def merge_object(live: Manifest, new: Manifest, ownership: Ownership) -> Manifest:
    """Return an object of any kind after the update. A null in `new` removes its field."""
    foreign = join_fields([manager.fields for manager in ownership.others])
    merged = _merge(live, new, ownership.own, foreign, "", ownership)
    return cast(Manifest, copy_without_nulls(merged))


def _merge(live: Any, new: Any, own: FieldSet, foreign: FieldSet, name: str, ownership: Ownership) -> Any:
    """Return the value of the field `name` after the update. Items that others added keep their place in a list."""
    is_server_side, split = ownership.is_server_side, ownership.split
    present, wanted = split(live, name), split(new, name)
    if is_server_side and new is None and present is not None:  # the parts stay, unless the tool alone has set them
        new, wanted = type(live)(), {}
    if present and wanted is None and isinstance(new, list) and not is_server_side:  # a patch merges a repeated item
        wanted = split(list({repr(item): item for item in new}.values()), name)
    if present is None or wanted is None or type(live) is not type(new):
        return new
    if (
        not is_server_side
        and name in _STRATEGIES
        and wanted.get("f:type", present.get("f:type")) != present.get("f:type")
    ):
        return new  # another strategy keeps nothing of the old one
    merged = [
        (key, _merge(present.get(key), value, own.get(key, {}), foreign.get(key, {}), get_part_name(key), ownership))
        for key, value in wanted.items()
    ]
    for index, (key, value) in enumerate(present.items()):
        kept = None if key in wanted else value if key not in own else _keep_foreign(key, value, foreign, name, split)
        if is_server_side and isinstance(kept, dict) and own.get(key) and not foreign[key]:  # they state an empty map
            kept = _merge(value, {}, own[key], {}, get_part_name(key), ownership)
        if kept is not None:
            merged.insert(index, (key, kept))
    if is_server_side and isinstance(new, list):
        ranks = {key: rank for rank, key in enumerate(_order_applied_items(present, wanted))}
        merged.sort(key=lambda part: ranks[part[0]])
    return _join_parts(merged, new)


def _order_applied_items(present: Collection[str], wanted: Collection[str]) -> Iterator[str]:
    """Yield the keys of a list in their order after a server-side apply.

    The wanted items keep their order. Each new one waits for the next that exists, so those of others come before it.
    """
    waiting = deque(wanted)
    shared = deque(key for key in wanted if key in present)
    for key in present:
        if key not in wanted:
            yield key
        elif shared and key == shared[0]:
            while (earlier := waiting.popleft()) != key:
                yield earlier
            yield shared.popleft()
    yield from waiting


def _keep_foreign(key: str, value: Any, foreign: FieldSet, parent: str, split: Splitter) -> Any:
    """Return what others have set of a part that its tool removes, or None."""
    if key not in foreign:
        return None
    name = get_part_name(key)
    if not foreign[key] or (parts := split(value, name)) is None:
        return value
    kept = [
        (inner, found)
        for inner, item in parts.items()
        if (found := _keep_foreign(inner, item, foreign[key], name, split)) is not None
    ]
    merge_key = "" if name else get_merge_key(parent, value)
    if kept and merge_key and f"f:{merge_key}" not in foreign[key]:
        return None  # others only changed an item, such as a container, that goes as a whole
    return _join_parts(kept, value) or None


def _join_parts(parts: list[tuple[str, Any]], like: Any) -> Any:
    return [value for _, value in parts] if isinstance(like, list) else {key[2:]: value for key, value in parts}


def _carry_injected(text: str, old: Manifest, new: Manifest) -> str:
    """Return the sidecar injection annotation for an updated workload.

    Sidecars stay, but a container that the release adds or resizes gets the release's resources.
    """
    try:
        injected = msgspec.json.decode(text, type=Manifest)
    except msgspec.DecodeError:
        return text
    before, after = ((spec.get("template") or {}).get("spec") or {} for spec in (old, new))
    for field in ("containers", "initContainers"):
        was, now = (
            {one.get("name"): one.get("resources", {}) for one in spec.get(field, ())} for spec in (before, after)
        )
        injected[field] = [
            one
            for one in read_field(injected.get(field), list[Manifest], [])
            if are_equivalent(was.get(one.get("name")), now.get(one.get("name")), "resources")
        ]
    if before.get("schedulerName") != after.get("schedulerName") and after.get("schedulerName"):
        injected.pop("schedulerName", None)
    return msgspec.json.encode({field: value for field, value in injected.items() if value}).decode()
