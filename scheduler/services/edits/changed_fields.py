"""Lists the fields that an update has changed, with their old and new values. Sensitive values stay masked."""

import json
import re
from collections.abc import Iterator
from typing import Any, NamedTuple

from scheduler.engine.formatting import strip_controls, strip_markup
from scheduler.engine.objects import api_kind, get_kind
from scheduler.engine.objects.base import Manifest
from scheduler.engine.validation.api_versions import is_built_in
from scheduler.engine.validation.equivalence import are_equivalent, list_defaults
from scheduler.manifests.sensitive import MASKED_ANNOTATION, mask_values

NO_VALUE = "none"
_MAX_VALUE_LENGTH = 300  # characters; a usual affinity rule fits
_BOOKKEEPING = ("generation", "resourceVersion", "managedFields", MASKED_ANNOTATION)
_SHORTENINGS = [
    (re.compile(pattern), replacement)
    for pattern, replacement in [
        (r"^(spec\.)?(template\.(\w+Template\.)?(spec\.)?)+metadata\.", "pod "),
        (r"^spec\.(template\.(\w+Template\.)?(spec\.)?)*|^metadata\.", ""),
        (r"^containers\[\]\.", ""),
        (r"^(?:containers|initContainers)\[(.*?)\]\.", r"\1's "),
        (r"^containers\[(.*)\]$", r"container \1"),
        (r"^topology\.subsets\[(.*?)\]\.?", r"subset \1 "),
        (r"^topology\.scheduleStrategy(\.type$)?", "strategy"),
        (r"^topology\.|resources\.requests\.|^status\.allocatable\.", ""),
        (r"resources\.limits\.(.*)", r"\1 limit"),
    ]
]
"""They turn a field's path into its label, in this order. The only container has no name in a path."""
_ITEM_NAME = re.compile(r"\[[^\[]*\]$")
_Pair = tuple[Any, Any]


class ChangedField(NamedTuple):
    """Its texts have no markup."""

    label: str  # such as "cpu" or "nodeSelector.disk"
    old: str  # `NO_VALUE` if the field was added
    new: str
    is_item: bool  # whether it is a named item of a list, such as a subset


def make_plain(text: str) -> str:
    return strip_markup(strip_controls(text))


def list_changed_fields(kind: str, old: Manifest, new: Manifest) -> list[ChangedField]:
    """Return the changed fields. Annotations count only if nothing else has changed, because each apply writes one."""
    old, new = ({"kind": api_kind(kind), "metadata": {}, **version} for version in (old, new))
    is_native = is_built_in(get_kind(kind).api_version)
    changes = dict(_compare_values("", (old, new), (mask_values(old), mask_values(new)), is_native))
    repeated = {path.replace(".allocatable.", ".capacity.") for path in changes if ".allocatable." in path}
    paths = [path for path in changes if not path.startswith("metadata.annotations") and path not in repeated]
    return [_build_field(path, *changes[path]) for path in paths or changes]


def _compare_values(path: str, real: _Pair, masked: _Pair, is_native: bool) -> Iterator[tuple[str, _Pair]]:
    """Yield the path and the `masked` values of each field whose `real` values differ."""
    if real[0] == real[1]:
        return
    real_parts, masked_parts = _pair_parts(path, *real, is_native), _pair_parts(path, *masked, is_native)
    if real_parts is None or masked_parts is None:
        if not (is_native and _are_same_list(path, *real)):
            yield path, masked
        return
    for part, values in masked_parts.items():
        yield from _compare_values(part, real_parts.get(part, (None, None)), values, is_native)


def _are_same_list(path: str, old: Any, new: Any) -> bool:
    """Return whether two lists of a spec, such as claim templates, differ only in the API server's defaults."""
    is_list = path.startswith("spec.") and isinstance(old, list) and isinstance(new, list)
    return is_list and are_equivalent(old, new, path.rpartition(".")[2])


def _pair_parts(path: str, old: Any, new: Any, is_native: bool) -> dict[str, _Pair] | None:
    """Return the parts of two mappings or lists of named items by path, or None if the values are compared whole."""
    if path.endswith("]") and None in (old, new):
        return None
    if all(value is None or isinstance(value, dict) for value in (old, new)):
        old, new, lead = old or {}, new or {}, path and f"{path}."
        names = [name for name in old | new if name not in _BOOKKEEPING]
        old, new = _fill_defaults(path, old, is_native), _fill_defaults(path, new, is_native)
        return {f"{lead}{name}": (old.get(name), new.get(name)) for name in names}
    was, now = _index_items(old), _index_items(new)
    if was is None or now is None:
        return None
    is_only_container = path.endswith(".containers") and len(was | now) == 1
    return {f"{path}[{'' if is_only_container else name}]": (was.get(name), now.get(name)) for name in was | now}


def _fill_defaults(path: str, struct: Manifest, is_native: bool) -> Manifest:
    """Return the struct at this path with the values that its absent fields stand for.

    Only a kind that `is_native` to Kubernetes has the API server's defaults.
    """
    field = _ITEM_NAME.sub("", path).rpartition(".")[2]
    if not is_native:
        return {"type": "Fixed"} | struct if path == "spec.topology.scheduleStrategy" else struct
    defaults = {"type": "RollingUpdate"} if field in ("strategy", "updateStrategy") else list_defaults(struct, field)
    return {name: value for name, value in defaults.items() if value != {}} | struct


def _index_items(items: Any) -> dict[str, Manifest] | None:
    """Return a list's items by name, or None unless each has a name of its own."""
    if not isinstance(items, list):
        return {} if items is None else None
    named = {str(item["name"]): item for item in items if isinstance(item, dict) and "name" in item}
    return named if len(named) == len(items) else None


def _build_field(path: str, old: Any, new: Any) -> ChangedField:
    label = path
    for pattern, replacement in _SHORTENINGS:
        label = pattern.sub(replacement, label)
    return ChangedField(make_plain(label.strip()), _format_value(old), _format_value(new), path.endswith("]"))


def _format_value(value: Any) -> str:
    text = NO_VALUE if value is None else value if isinstance(value, str) else json.dumps(value, ensure_ascii=False)
    return make_plain(text[:_MAX_VALUE_LENGTH] + "…" * (len(text) > _MAX_VALUE_LENGTH)) or '""'
