"""The one list of the places in manifests that often hold credentials.

Masking, redaction, the excerpts of errors and the hashes of templates all follow it.

Values are recognized by the keys around them, not by a path from the root. One rule therefore covers pods, workload
templates, patches, event payloads and cases, as well as JSON copies of them in annotations and revisions. The table
of kinds adds the fields that are sensitive in one kind only. In a custom resource that Podium does not know, so is
every field that an import drops.
"""

import re
from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

import msgspec

from scheduler.engine.credentials import remove_credentials
from scheduler.engine.objects.base import Manifest
from scheduler.engine.objects.definitions import DEFINITION
from scheduler.engine.objects.digests import DIGESTS_ANNOTATION, REDACTED_VALUE, Digests, read_digests
from scheduler.engine.objects.field_sets import LAST_APPLIED
from scheduler.engine.objects.kinds import (
    SPEC_DIGESTS_ANNOTATION,
    TABLE,
    api_kind,
    get_kind,
    is_unknown_group,
    is_unknown_resource,
)
from scheduler.engine.objects.messages import clean_event_message, clean_status_text
from scheduler.engine.operators.reduction import find_dropped_values
from scheduler.engine.patterns import compile_lazily
from scheduler.engine.public_annotations import match_public_annotations

MASK = "<masked>"
HIDDEN_DIGEST = "hidden"

_CONTAINERS = ("containers", "initContainers", "ephemeralContainers")
_COMMAND_LINES = ("command", "args")
_NAMED_VALUES = ("env", "httpHeaders")
_DATA_KINDS, _DATA_FIELDS = ("ConfigMap", "Secret"), ("data", "binaryData", "stringData")
FREE_TEXT_FIELDS = {
    "httpGet": ("path",),
    "grpc": ("service",),
    "csi": ("volumeAttributes",),
    "flexVolume": ("options",),
    "gitRepo": ("repository",),
    "clientConfig": ("url",),
    "StorageClass": ("parameters", "mountOptions"),
    "spec": ("mountOptions",),
}
"""By the name of the field, or the kind, that holds them. Each is a text, or a list or map of texts."""
_DELETED_KEYS = (*_COMMAND_LINES, *_NAMED_VALUES, *(key for kind in TABLE for key in kind.sensitive))
_REPLACED_KEYS = ("annotations", "httpGet", "grpc", "volumeAttributes", "flexVolume", "gitRepo", "parameters")
SENSITIVE_KEYS = (*_DELETED_KEYS, *_REPLACED_KEYS, "mountOptions", "clientConfig")
"""Every sensitive value stands below one of these, or in a variable, a status, an Event, a ConfigMap, a Secret or an
unknown custom resource.
"""
_ENV_ENDING = "nv(?:s|Vars|Variables|ironmentVariables)?"
ENV_FIELD = re.compile(rf"(?:e|[a-z][A-Za-z0-9]*E){_ENV_ENDING}")
"""The names that custom resources give to environment variables, such as `extraEnv` and `envVars`."""
_DEVICE_MAPS = ("attributes", "capacity", "counters")  # a driver may name an entry `env`, and scheduling reads it
_DATA_KIND = rf'"(?:{"|".join(_DATA_KINDS)})(?:\.[a-z0-9.-]+)?'  # a custom kind is stored with its group
_OTHER_KEYS = rf"last-applied-configuration|e{_ENV_ENDING}|E{_ENV_ENDING}|{_DATA_KIND}"
_DELETED_IN_JSON = compile_lazily(rf'(?:{"|".join(_DELETED_KEYS)}|{_OTHER_KEYS})\\*"')
_KEY_IN_JSON = compile_lazily(rf'(?:{"|".join(SENSITIVE_KEYS)}|{_OTHER_KEYS})\\*"')
_CUSTOM_TYPE = rf'"apiVersion":"(?!apps/|batch/)[^"/]*/|"kind":"(?!(?:{"|".join(kind.name for kind in TABLE)})")'
_TRACE_IN_JSON = compile_lazily(
    rf'(?:{"|".join(SENSITIVE_KEYS)}|{_OTHER_KEYS}|message|note)\\*"|://|@tcp\(|{_CUSTOM_TYPE}'
)
_TRACE_IN_TEXT = compile_lazily(
    rf"(?i)\b(?:{'|'.join((*SENSITIVE_KEYS, *_DATA_KINDS, *_DATA_FIELDS))}|message|environment"
    rf"|liveness|readiness|startup|users|extenders)\b|e{_ENV_ENDING}\b|passw|token|private key"
)
"""It also has the words of `kubectl describe`, a kubeconfig, a scheduler configuration and a file of credentials."""
_GROUP_IN_TEXT = compile_lazily(r"""apiVersion["']?:\s*["']?([\w.-]+)/""")
_EMPTY: tuple[Any, ...] = (None, "", [], {})
_BLANK = ("", REDACTED_VALUE, MASK, [MASK])
_HARMLESS = (None, "", "/", REDACTED_VALUE, MASK)  # "/" is the default path of a probe


class _Location(NamedTuple):
    """The position of a sensitive value, `holder[key]`.

    `owner` is the Kubernetes object that contains it, and `embedded` is its decoded content if it is JSON text.
    `remainder` is what redaction leaves: nothing, `REDACTED_VALUE`, or the safe part of a text in a status.
    """

    holder: Any
    key: str | int
    owner: dict[str, Any] | None
    embedded: Any = None
    remainder: str | None = None

    @property
    def is_in_status(self) -> bool:
        return self.remainder not in (None, REDACTED_VALUE)


def has_sensitive_values(data: Any) -> bool:
    """Return whether the data contains sensitive values. A search of its JSON text avoids walking most objects."""
    return may_have_values(data) and any(find_values(data))


def has_deletable_values(data: Any) -> bool:
    """Return whether the data has a value, such as a variable or a command, of which redaction leaves no trace."""
    match data:  # the usual place comes first
        case {"spec": {"containers": [{"env": list() as variables}, *_]}} if any(_find_named_values(variables, None)):
            return True
    may_have_any = _DELETED_IN_JSON.search(msgspec.json.encode(data).decode()) is not None
    return may_have_any and any(location.remainder is None for location in find_values(data))


def may_have_values(data: Any) -> bool:
    """Return quickly whether JSON data or a typed value could contain a sensitive value or a digest."""
    return _TRACE_IN_JSON.search(msgspec.json.encode(data).decode()) is not None


def may_quote_values(text: str) -> bool:
    """Return whether a file, or a part of one, could contain a sensitive value. It need not be valid YAML."""
    has_trace = _TRACE_IN_TEXT.search(text) is not None or remove_credentials(text) != text
    return has_trace or any(map(is_unknown_group, _GROUP_IN_TEXT.findall(text)))


def needs_masking(data: Any) -> bool:
    """Return whether JSON data or a typed value contains a sensitive value or a digest."""
    text = msgspec.json.encode(data).decode()
    if DIGESTS_ANNOTATION in text or SPEC_DIGESTS_ANNOTATION in text:
        return True
    return _TRACE_IN_JSON.search(text) is not None and any(find_values(msgspec.json.decode(text)))


def write_masks(data: Any) -> list[_Location]:
    """Mask the sensitive values in place, and return their locations."""
    locations = list(find_values(data))
    for location in locations:
        holder, key, _, embedded, remainder = location
        if embedded is not None:
            write_masks(embedded)
            holder[key] = msgspec.json.encode(embedded).decode()
        elif location.is_in_status:
            holder[key] = remainder
        else:
            holder[key] = [MASK] if isinstance(holder[key], list) else MASK
    return locations


def mask_copy(data: Any) -> Any:
    """Return a masked copy of JSON data, or the data itself if it cannot have a sensitive value."""
    if not may_have_values(data):
        return data
    copy = msgspec.json.decode(msgspec.json.encode(data))
    write_masks(copy)
    return copy


def blank_digests(manifest: Manifest) -> None:
    """Blank the digests of the values that redaction dropped from an object's spec, and keep where those were."""
    digests = read_digests(manifest)
    if digests is None or not digests.key:
        return
    if digests.values or not all(path.startswith("metadata/") for path in digests.replaced):
        blank = Digests(HIDDEN_DIGEST, dict.fromkeys(digests.values, ""), dict.fromkeys(digests.replaced, ""))
        manifest["metadata"]["annotations"][DIGESTS_ANNOTATION] = msgspec.json.encode(blank).decode()


def find_values(data: Any, keep: Sequence[str] = ()) -> Iterator[_Location]:
    """Yield the location of every sensitive value in `data`. `keep` has patterns of more annotations to skip."""
    return _find_below("", data, None, match_public_annotations(keep))


def _find_below(
    parent: str, data: Any, owner: dict[str, Any] | None, public: re.Pattern[str] | None, in_status: bool = False
) -> Iterator[_Location]:
    """`parent` is the field that holds `data`. Free text counts only where `public` is given.

    Outside containers a text does not count as a variable, because `env` is a common label.
    """
    if isinstance(data, list):
        for index, item in enumerate(data):
            if isinstance(item, dict | list):
                yield from _find_below(parent, item, owner, public, in_status)
            elif in_status and isinstance(item, str) and (safe := remove_credentials(item)) != item:
                yield _Location(data, index, owner, remainder=safe)
    if not isinstance(data, dict):
        return
    free_text, skipped = FREE_TEXT_FIELDS.get(parent, ()), []
    if "kind" in data and isinstance(data.get("metadata"), dict):
        if data is not owner and is_unknown_resource(data):
            yield from _add_dropped_values(data, _find_below(parent, data, data, public, in_status))
            return
        owner, kind = data, api_kind(str(data["kind"]))
        free_text = FREE_TEXT_FIELDS.get(kind, ())
        if isinstance(spec := data.get("spec"), dict):
            fields = get_kind(kind).sensitive
            yield from (_Location(spec, field, owner) for field in fields if _is_literal(spec.get(field)))
        if kind == "Event":
            yield from _find_in_event(data)
        if kind in _DATA_KINDS:
            skipped = [field for field in _DATA_FIELDS if field in data]
            for values in (data[field] for field in skipped if isinstance(data[field], dict)):
                yield from (_Location(values, key, owner) for key in values if _is_literal(values[key]))
    in_container = parent == "exec" or parent in _CONTAINERS
    for key, value in data.items():
        field = str(key).rpartition("/")[2]  # a patch has keys such as $setElementOrder/args
        if key == LAST_APPLIED:
            if _is_literal(value):
                yield _Location(data, key, owner)
        elif public and (key in free_text or (parent == "annotations" and not public.match(str(key)))):
            yield from _find_texts(data, key, owner)
        elif field in _NAMED_VALUES and isinstance(value, list):
            yield from _find_named_values(value, owner)
        elif (in_container or isinstance(value, list)) and (field in _COMMAND_LINES or field in _NAMED_VALUES):
            if _is_literal(value):
                yield _Location(data, key, owner)
        elif isinstance(value, str):
            if in_status and (safe := clean_status_text(parent, field, value)) != value:
                yield _Location(data, key, owner, remainder=safe)
            elif value.lstrip().startswith(("{", "[")) and _KEY_IN_JSON.search(value):
                yield from _find_in_json(data, key, owner)
        elif not isinstance(value, dict | list) or key in skipped or key == "pluginConfig":  # which scheduling reads
            continue
        elif ENV_FIELD.fullmatch(field) and _may_hold_variables(parent, owner):
            yield from _find_variables(value, owner)
        elif key == "status":
            yield from _find_below(field, value, owner, None, in_status=True)
        else:
            yield from _find_below(field, value, owner, None if key == "openAPIV3Schema" else public, in_status)


def _add_dropped_values(resource: Manifest, found: Iterator[_Location]) -> Iterator[_Location]:
    """Yield what the other rules have `found` in a custom resource, and whatever else an import drops from it."""
    dropped = {(id(holder), key): holder for holder, key in find_dropped_values(resource) if holder[key] not in _BLANK}
    dropped_lists = {id(holder[key]) for (_, key), holder in dropped.items() if isinstance(holder[key], list)}
    for location in found:
        place = id(location.holder), location.key
        is_partial = location.embedded is not None or location.is_in_status
        if place[0] not in dropped_lists and not (is_partial and place in dropped):
            dropped.pop(place, None)
            yield location
    yield from (_Location(holder, key, resource, remainder=REDACTED_VALUE) for (_, key), holder in dropped.items())


def _find_in_event(event: Manifest) -> Iterator[_Location]:
    for field in ("message", "note"):
        text = event.get(field)
        if isinstance(text, str) and (safe := clean_event_message(str(event.get("reason")), text)) != text:
            yield _Location(event, field, event, remainder=safe)


def _find_texts(holder: Any, key: str | int, owner: dict[str, Any] | None) -> Iterator[_Location]:
    value = holder[key]
    if isinstance(value, dict | list):
        for inner in list(value) if isinstance(value, dict) else range(len(value)):
            yield from _find_texts(value, inner, owner)
    elif value not in _HARMLESS and key != "$patch":
        yield _Location(holder, key, owner, remainder=REDACTED_VALUE)


def _may_hold_variables(parent: str, owner: dict[str, Any] | None) -> bool:
    is_schema = owner is not None and owner["kind"] == DEFINITION
    return not is_schema and parent not in _DEVICE_MAPS


def _find_variables(variables: Any, owner: dict[str, Any] | None) -> Iterator[_Location]:
    """Take a list, or a mapping from names to values, to entries like the list's, or to lists."""
    if isinstance(variables, list):
        yield from _find_named_values(variables, owner)
    if not isinstance(variables, dict):
        return
    for name, value in variables.items():
        if isinstance(value, dict):
            yield from _find_named_values([value], owner)
        elif isinstance(value, list):
            yield from _find_named_values(value, owner)
        elif _is_literal(value):
            yield _Location(variables, name, owner)


def _find_named_values(entries: list[Any], owner: dict[str, Any] | None) -> Iterator[_Location]:
    for index, entry in enumerate(entries):
        if isinstance(entry, dict):
            keys = (key for key in entry if key not in ("name", "valueFrom", "$patch"))
            yield from (_Location(entry, key, owner) for key in keys if _is_literal(entry[key]))
        elif _is_literal(entry):
            yield _Location(entries, index, owner)


def _find_in_json(holder: dict[str, Any], key: str, owner: dict[str, Any] | None) -> Iterator[_Location]:
    """Yield the location of a JSON string if it contains sensitive values, or if it cannot be parsed and inspected."""
    try:
        embedded = msgspec.json.decode(holder[key])
        _check_depth(embedded, 50)
    except msgspec.DecodeError, ValueError, RecursionError:
        yield _Location(holder, key, owner)
        return
    if any(find_values(embedded)):
        yield _Location(holder, key, owner, embedded)


def _check_depth(data: Any, limit: int) -> None:
    if limit < 0:
        raise ValueError("nested too deeply")
    if isinstance(data, dict | list):
        for item in data.values() if isinstance(data, dict) else data:
            _check_depth(item, limit - 1)


def _is_literal(value: Any) -> bool:
    return value not in _EMPTY and value not in (MASK, [MASK])
