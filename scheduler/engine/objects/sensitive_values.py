"""Finds the values in manifests that often hold credentials, and the digests of such values.

Values are recognized by the keys around them, not by a path from the root. One rule therefore covers pods, workload
templates, patches, event payloads and cases, as well as JSON copies of them in annotations and revisions. The table
of kinds adds the fields that are sensitive in one kind only.
"""

import re
from collections.abc import Iterator
from typing import Any, NamedTuple

import msgspec

from scheduler.engine.objects.base import Manifest
from scheduler.engine.objects.definitions import DEFINITION
from scheduler.engine.objects.digests import DIGESTS_ANNOTATION, Digests, read_digests
from scheduler.engine.objects.field_sets import LAST_APPLIED
from scheduler.engine.objects.kinds import SPEC_DIGESTS_ANNOTATION, TABLE, api_kind, get_kind
from scheduler.engine.patterns import compile_lazily

MASK = "<masked>"
HIDDEN_DIGEST = "hidden"

_CONTAINERS = ("containers", "initContainers", "ephemeralContainers")
_COMMAND_LINES = ("command", "args")
_NAMED_VALUES = ("env", "httpHeaders")
SENSITIVE_KEYS = (
    *_COMMAND_LINES,
    *_NAMED_VALUES,
    "last-applied-configuration",
    *(key for kind in TABLE for key in kind.sensitive),
)
_DATA_KINDS, _DATA_FIELDS = ("ConfigMap", "Secret"), ("data", "binaryData", "stringData")
_ENV_ENDING = "nv(?:s|Vars|Variables|ironmentVariables)?"
ENV_FIELD = re.compile(rf"(?:e|[a-z][A-Za-z0-9]*E){_ENV_ENDING}")
"""The names that custom resources give to environment variables, such as `extraEnv` and `envVars`."""
_DEVICE_MAPS = ("attributes", "capacity", "counters")  # a driver may name an entry `env`, and scheduling reads it
_DATA_KIND = rf'"(?:{"|".join(_DATA_KINDS)})(?:\.[a-z0-9.-]+)?'  # a custom kind is stored with its group
_KEY_IN_JSON = compile_lazily(rf'(?:{"|".join(SENSITIVE_KEYS)}|e{_ENV_ENDING}|E{_ENV_ENDING}|{_DATA_KIND})\\*"')
_EMPTY: tuple[Any, ...] = (None, "", [], {})


class _Location(NamedTuple):
    """The position of a sensitive value, `holder[key]`.

    `owner` is the Kubernetes object that contains it, and `embedded` is its decoded content if it is JSON text.
    """

    holder: Any
    key: str | int
    owner: dict[str, Any] | None
    embedded: Any = None


def has_sensitive_values(data: Any) -> bool:
    """Return whether the data contains sensitive values. A search of its JSON text avoids walking most objects."""
    match data:  # the usual place comes first
        case {"spec": {"containers": [{"env": list() as variables}, *_]}} if any(_find_named_values(variables, None)):
            return True
    return bool(_KEY_IN_JSON.search(msgspec.json.encode(data).decode())) and any(find_values(data))


def may_need_masking(data: Any) -> bool:
    """Return quickly whether the data has a key under which a sensitive value or a digest can stand."""
    text = msgspec.json.encode(data).decode()
    return DIGESTS_ANNOTATION in text or SPEC_DIGESTS_ANNOTATION in text or _KEY_IN_JSON.search(text) is not None


def blank_digests(manifest: Manifest) -> None:
    """Blank the digests of the values that redaction dropped from an object's spec, and keep where those were."""
    digests = read_digests(manifest)
    if digests is None or not digests.key:
        return
    if digests.values or not all(path.startswith("metadata/") for path in digests.replaced):
        blank = Digests(HIDDEN_DIGEST, dict.fromkeys(digests.values, ""), dict.fromkeys(digests.replaced, ""))
        manifest["metadata"]["annotations"][DIGESTS_ANNOTATION] = msgspec.json.encode(blank).decode()


def find_values(data: Any, owner: dict[str, Any] | None = None, in_container: bool = False) -> Iterator[_Location]:
    """Yield the location of every sensitive value in `data`.

    Outside containers a text does not count, because `env` is a common label. Inside them, malformed values count too.
    """
    return _find_below("containers" if in_container else "", data, owner)


def _find_below(parent: str, data: Any, owner: dict[str, Any] | None) -> Iterator[_Location]:
    """`parent` is the field that holds `data`."""
    if isinstance(data, list):
        for item in data:
            yield from _find_below(parent, item, owner)
    if not isinstance(data, dict):
        return
    if "kind" in data and isinstance(data.get("metadata"), dict):
        owner, kind = data, api_kind(str(data["kind"]))
        if isinstance(spec := data.get("spec"), dict):
            fields = get_kind(kind).sensitive
            yield from (_Location(spec, field, owner) for field in fields if _is_literal(spec.get(field)))
        if kind in _DATA_KINDS:
            for values in (data[field] for field in _DATA_FIELDS if isinstance(data.get(field), dict)):
                yield from (_Location(values, key, owner) for key in values if _is_literal(values[key]))
            data = {field: value for field, value in data.items() if field not in _DATA_FIELDS}
    in_container = parent == "exec" or parent in _CONTAINERS
    for key, value in data.items():
        field = str(key).rpartition("/")[2]  # a patch has keys such as $setElementOrder/args
        applies = in_container or isinstance(value, list)
        if field in _NAMED_VALUES and isinstance(value, list):
            yield from _find_named_values(value, owner)
        elif key == LAST_APPLIED or (applies and (field in _COMMAND_LINES or field in _NAMED_VALUES)):
            if _is_literal(value):
                yield _Location(data, key, owner)
        elif isinstance(value, str):
            if value.lstrip().startswith(("{", "[")) and _KEY_IN_JSON.search(value):
                yield from _find_in_json(data, key, owner)
        elif ENV_FIELD.fullmatch(field) and _may_hold_variables(parent, owner):
            yield from _find_variables(value, owner)
        elif key != "pluginConfig":  # scheduling reads the arguments of plugins
            yield from _find_below(field, value, owner)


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
    except (msgspec.DecodeError, ValueError, RecursionError):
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
