"""Records which tool set which field of an object, and addresses fields by name.

A `FieldSet` is a tree like the API server's FieldsV1: `f:NAME` is a field, and `k:VALUE` the list item with this key.
It holds no values except those keys. A patch knows an item by one key, and a server-side apply by all: `k:53,UDP`.
Source: the API server's OpenAPI (patch-merge-key, list-map-keys, list-type and map-type).
"""

from collections.abc import Callable, Iterator
from contextlib import suppress
from typing import Any

import msgspec
from msgspec.structs import replace

from scheduler.engine.objects.base import Manifest, read_field
from scheduler.engine.objects.schema import find_struct

FieldSet = dict[str, Any]
Splitter = Callable[[Any, str], dict[str, Any] | None]
"""A function like `split_value`."""

MANAGERS_ANNOTATION = "podium.dev/field-managers"
LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"
_MAX_BYTES = 64 << 10
_MERGE_KEYS = {
    **dict.fromkeys(("containers", "initContainers", "env", "volumes", "imagePullSecrets"), "name"),
    **dict.fromkeys(("resourceClaims", "schedulingGates"), "name"),
    "ports": "containerPort",
    "volumeMounts": "mountPath",
    "volumeDevices": "devicePath",
    "hostAliases": "ip",
    "topologySpreadConstraints": "topologyKey",
}
_METADATA_LISTS = {"ownerReferences": "uid", "finalizers": ""}
_APPLY_KEYS = {
    **_MERGE_KEYS,
    **_METADATA_LISTS,
    **dict.fromkeys(("claims", "drivers", "ephemeralContainers", "matchConditions", "secrets", "variables"), "name"),
    **dict.fromkeys(("resourceClaimStatuses", "webhooks"), "name"),
    **dict.fromkeys(("addresses", "conditions"), "type"),
    **dict.fromkeys(("failed", "podCIDRs", "succeeded", "validationActions", "volumeLifecycleModes"), ""),
    "devices": "driver",
    "podIPs": "ip",
    "reservedFor": "uid",
}
"""The first key of each list that a server-side apply merges. That of plain values is ""."""
_FURTHER_KEYS = {
    "devices": {"device": "", "pool": "", "shareID": ""},
    "ports": {"protocol": "TCP"},
    "topologySpreadConstraints": {"whenUnsatisfiable": ""},
}
"""What else identifies an item in a server-side apply, with the defaults."""
_ATOMIC_MAPS = frozenset((
    "configMapKeyRef", "controllerExpandSecretRef", "controllerPublishSecretRef", "dataSource", "fieldRef",
    "fileKeyRef", "involvedObject", "labelSelector", "matchConstraints", "matchResources", "namespaceSelector",
    "nodeExpandSecretRef", "nodePublishSecretRef", "nodeSelector", "nodeStageSecretRef", "nodeTopology",
    "objectSelector", "paramKind", "paramRef", "podSelector", "port", "regarding", "related", "required",
    "requiredDuringSchedulingIgnoredDuringExecution", "resource", "resourceFieldRef", "roleRef", "scopeSelector",
    "secretKeyRef", "secretRef", "selector",
))  # fmt: skip
"""The maps that a server-side apply sets as a whole."""
_ATOMIC_LISTS = {
    "EndpointSlice": "ports", "Job": "conditions", "ResourceSlice": "devices", "ServiceAccount": "imagePullSecrets",
}  # fmt: skip
"""The list that a kind has set as a whole, although those of its name are merged elsewhere."""


class Manager(msgspec.Struct, frozen=True, omit_defaults=True):
    """A client that has set `fields`. `is_apply` means by server-side apply. `subresource` is "scale" or "".

    Until an object's first apply, its creator has no `fields` but `owns_rest`: whatever no other manager has set.
    """

    name: str
    fields: FieldSet
    is_apply: bool = False
    subresource: str = ""
    owns_rest: bool = False


def get_merge_key(field: str, item: Any) -> str:
    """Return the field that identifies an item of the list with this name, or "" if the list is replaced as a whole."""
    is_service_port = field == "ports" and isinstance(item, dict) and "port" in item
    return "port" if is_service_port else _MERGE_KEYS.get(field, "")


def split_value(value: Any, field: str) -> dict[str, Any] | None:
    """Return the parts of a field's value by their keys in a `FieldSet`, or None if it is only set as a whole."""
    if isinstance(value, dict):
        return {f"f:{name}": item for name, item in value.items()}
    if not isinstance(value, list):
        return None
    key = get_merge_key(field, next(iter(value), None))
    if not (key and all(isinstance(item, dict) and key in item for item in value)):
        return None
    items = {f"k:{item[key]}": item for item in value}
    return items if len(items) == len(value) else None


def split_applied_value(value: Any, field: str) -> dict[str, Any] | None:
    """Do `split_value` as a server-side apply of a built-in kind does."""
    if isinstance(value, dict):
        return None if field in _ATOMIC_MAPS else split_value(value, field)
    if not isinstance(value, list) or field not in _APPLY_KEYS:
        return None
    items = {identify_item(field, item): item for item in value}
    return items if len(items) == len(value) and "" not in items else None


def _split_custom_value(value: Any, field: str) -> dict[str, Any] | None:
    """Do `split_applied_value` for a custom resource. A definition must opt in to merging a list."""
    if isinstance(value, dict):
        return split_value(value, field)
    return split_applied_value(value, field) if field in _METADATA_LISTS else None


def choose_splitter(manifest: Manifest, custom: Splitter = _split_custom_value) -> Splitter:
    """Return how a server-side apply splits the values of this object. That is `custom` unless its kind is built in."""
    if not find_struct(manifest["apiVersion"], manifest["kind"]):
        return custom
    atomic = _ATOMIC_LISTS.get(manifest["kind"])
    return lambda value, field: None if field == atomic else split_applied_value(value, field)


def _read_keys(field: str, item: Manifest) -> Manifest:
    """Return the fields that identify an item in a server-side apply, with defaults. It is empty without the first."""
    first = get_merge_key(field, item) or _APPLY_KEYS.get(field, "")
    if first not in item:
        return {}
    keys = {first: item[first]}
    if field in _FURTHER_KEYS:
        keys |= {name: item.get(name) or default for name, default in _FURTHER_KEYS[field].items()}
    return keys


def identify_item(field: str, item: Any) -> str:
    """Return the `FieldSet` key by which a server-side apply knows an item of the list `field`, or "" for none."""
    if not isinstance(item, dict):
        return f"k:{item}" if _APPLY_KEYS.get(field) == "" else ""
    keys = _read_keys(field, item)
    return f"k:{','.join(map(str, keys.values()))}" if keys else ""


def has_several_keys(field: str) -> bool:
    return field in _FURTHER_KEYS


def shorten_key(key: str) -> str:
    """Return the `FieldSet` key by which a patch knows an item of a list with several keys."""
    return key.partition(",")[0]


def shorten_keys(fields: FieldSet, field: str = "") -> FieldSet:
    """Return the fields with the keys of a patch. Items that it cannot tell apart become one."""
    if field in _FURTHER_KEYS:
        return join_fields([{shorten_key(key): inner} for key, inner in fields.items()])
    return {key: shorten_keys(inner, get_part_name(key)) for key, inner in fields.items()}


def get_part_name(key: str) -> str:
    """Return the field name in a `FieldSet` key, or "" for a list item."""
    return key[2:] if key.startswith("f:") else ""


def format_item_path(field: str, item: Any) -> str:
    """Return how the API server names an item of the list `field` in a path, such as `[name="app"]`."""
    if not isinstance(item, dict):
        return f"[={msgspec.json.encode(item).decode()}]"
    keys = sorted(_read_keys(field, item).items())
    return f"[{','.join(f'{name}={msgspec.json.encode(value).decode()}' for name, value in keys)}]"


def list_fields(value: Any, field: str = "", split: Splitter = split_value) -> FieldSet:
    """Return the fields that a manifest, or a part of one, sets."""
    return {key: list_fields(item, get_part_name(key), split) for key, item in (split(value, field) or {}).items()}


def find_duplicate_items(value: Any, field: str = "", split: Splitter = split_applied_value) -> Iterator[str]:
    """Yield, as `list[key]`, each item that repeats another's keys. Only server-side apply refuses all of these."""
    if isinstance(value, dict):
        for name, inner in value.items():
            yield from find_duplicate_items(inner, name, split)
    elif isinstance(value, list):
        seen = set()
        for item in value:
            for key in split([item], field) or ():
                yield from [f"{field}[{shorten_key(key)[2:]}]"] if key in seen else ()
                seen.add(key)
                yield from find_duplicate_items(item, "", split)


def join_fields(sets: list[FieldSet]) -> FieldSet:
    keys = dict.fromkeys(key for fields in sets for key in fields)
    return {key: join_fields([fields[key] for fields in sets if key in fields]) for key in keys}


def remove_fields(fields: FieldSet, removed: FieldSet) -> FieldSet:
    """Return the fields without the leaves of `removed`, and without what that leaves empty."""
    kept = {}
    for key, inner in fields.items():
        if key not in removed:
            kept[key] = inner
        elif removed[key] and (rest := remove_fields(inner, removed[key])):
            kept[key] = rest
    return kept


def read_managers(manifest: Manifest) -> list[Manager]:
    """Return the recorded managers of an object. kubectl's last-applied annotation is one, named `LAST_APPLIED`."""
    annotations, managers = read_field(manifest["metadata"].get("annotations"), dict[str, str], {}), []
    with suppress(msgspec.DecodeError, RecursionError):
        managers = msgspec.json.decode(annotations.get(MANAGERS_ANNOTATION, ""), type=list[Manager])
        managers = [replace(found, fields=_convert_fields(found.fields)) for found in managers]
    with suppress(msgspec.DecodeError, RecursionError):
        applied = list_fields(msgspec.json.decode(annotations.get(LAST_APPLIED, ""), type=Manifest))
        managers = [*(found for found in managers if found.name != LAST_APPLIED), Manager(LAST_APPLIED, applied)]
    return managers


def write_managers(manifest: Manifest, managers: list[Manager]) -> None:
    """Record an object's managers in its annotation, unless there are none or they would take too much room."""
    text, metadata = msgspec.json.encode(managers).decode(), manifest["metadata"]
    if managers and len(text) <= _MAX_BYTES and isinstance(annotations := metadata.get("annotations") or {}, dict):
        metadata["annotations"] = annotations | {MANAGERS_ANNOTATION: text}


def remove_managers(manifest: Manifest) -> Manifest:
    """Return the manifest without the annotation that records its managers. It is the same object if it has none."""
    metadata = manifest.get("metadata") or {}
    annotations = metadata.get("annotations")
    if not isinstance(annotations, dict) or MANAGERS_ANNOTATION not in annotations:
        return manifest
    metadata = metadata | {"annotations": {key: annotations[key] for key in annotations if key != MANAGERS_ANNOTATION}}
    if not metadata["annotations"]:
        del metadata["annotations"]
    return manifest | {"metadata": metadata}


def condense_managed_fields(manifest: Manifest) -> None:
    """Remove `managedFields` from the metadata. An object that a release can update keeps them as an annotation."""
    entries = read_field(manifest["metadata"].pop("managedFields", None), list[Manifest], [])
    if manifest.get("kind") in ("Pod", "Node", "Event", "PersistentVolume") or manifest["metadata"].get(
        "ownerReferences"
    ):
        return
    with suppress(RecursionError):
        managers = [
            Manager(
                str(entry.get("manager")),
                _convert_fields(entry.get("fieldsV1")),
                is_apply=entry.get("operation") == "Apply",
                subresource="scale" if entry.get("subresource") == "scale" else "",
            )
            for entry in entries
            if entry.get("subresource") != "status"
        ]
        for manager in managers:
            manager.fields.pop("f:status", None)
        write_managers(manifest, managers)


def _convert_fields(fields: Any, field: str = "") -> FieldSet:
    """Convert FieldsV1 to a `FieldSet`. A `FieldSet` stays as it is, and whatever is malformed is dropped."""
    converted = {}
    for key, inner in fields.items() if isinstance(fields, dict) else ():
        if str(key).startswith(("k:{", "v:")):
            with suppress(msgspec.DecodeError):
                converted[identify_item(field, msgspec.json.decode(key[2:])) or "k:"] = _convert_fields(inner)
        elif str(key).startswith(("f:", "k:")):
            converted[key] = _convert_fields(inner, get_part_name(key))
    return converted
