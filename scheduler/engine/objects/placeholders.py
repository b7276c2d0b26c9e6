"""Replaces sensitive values with placeholders, on which a simulation runs as it does on the values.

Controllers compare a workload's templates with one another, so the versions of a value get different numbers.
A placeholder can carry the public part of its value, such as the simulated flags among an autoscaler's arguments.
"""

import re
from collections import defaultdict
from collections.abc import Callable, Iterable
from copy import deepcopy
from typing import Any
from urllib.parse import quote, unquote

import msgspec

from scheduler.engine.objects.base import Manifest
from scheduler.engine.objects.digests import follow_path, list_values
from scheduler.engine.objects.field_sets import LAST_APPLIED, get_merge_key, split_value
from scheduler.engine.objects.sensitive_values import MASK, blank_digests, find_values

VIEW_SENSITIVE = "scheduler.view_sensitive_values"
NEEDS_PERMISSION = f"Reading masked values needs the permission {VIEW_SENSITIVE}, or the command line."
_PLACEHOLDER = re.compile(r"<masked [0-9]+(?: ([\w%./~-]*))?>")
_UNNUMBERED = "<masked 0>"

PublicPart = tuple[Manifest, str, str]
"""The mapping that holds a sensitive value, its key there, and the text of it that is not sensitive."""


class Placeholders:
    """The placeholders of one object and of those that it owns.

    They show only what `find_public` yields, and which versions of a field are equal, as the hashes of templates do.
    """

    def __init__(self, find_public: Callable[[Any], Iterable[PublicPart]] = lambda data: ()) -> None:
        self._find_public = find_public
        self._numbers = defaultdict[tuple[str, str], dict[bytes, int]](dict)

    def copy(self) -> Placeholders:
        """Return placeholders with the same numbers, whose new values these do not learn."""
        other = Placeholders(self._find_public)
        other._numbers.update((field, dict(numbers)) for field, numbers in self._numbers.items())
        return other

    def hide_values(self, manifest: Manifest) -> Manifest:
        """Return a copy with placeholders."""
        hidden: Manifest = msgspec.json.decode(msgspec.json.encode(manifest))
        self._replace_sensitive(hidden)
        blank_digests(hidden)
        return hidden

    def _replace_sensitive(self, data: Any) -> None:
        public_parts = {(id(holder), key): text for holder, key, text in self._find_public(data)}
        for location in list(find_values(data)):
            holder, key, owner, embedded, remainder = location
            if embedded is not None:
                self._replace_sensitive(embedded)
                holder[key] = msgspec.json.encode(embedded).decode()
            elif location.is_in_status:
                holder[key] = remainder
            elif key == LAST_APPLIED and owner and owner["kind"] != "Pod":
                holder[key] = _outline_applied(str(holder[key]))
            else:
                self._replace_value(holder, key, public_parts.get((id(holder), str(key))))

    def _replace_value(self, holder: Any, key: str | int, public_part: str | None = None) -> None:
        name = holder.get("name") if isinstance(holder, dict) else None
        numbers = self._numbers[str(name), str(key)]
        number = numbers.setdefault(msgspec.json.encode(holder[key]), len(numbers) + 1)
        placeholder = f"<masked {number}>" if public_part is None else f"<masked {number} {quote(public_part)}>"
        holder[key] = [placeholder] if isinstance(holder[key], list) else placeholder


def _outline_applied(text: str) -> str:
    """Keep only which fields kubectl last applied, because that decides what the next apply removes."""
    try:
        applied = msgspec.json.decode(text, type=Manifest)
        return msgspec.json.encode(_outline_value(applied | {"kind": ""}, "")).decode()
    except msgspec.DecodeError, RecursionError:
        return _UNNUMBERED


def _outline_value(value: Any, field: str) -> Any:
    if isinstance(value, dict):
        return {name: _outline_value(part, name) for name, part in value.items()}
    if not split_value(value, field):
        return _UNNUMBERED
    merge_key = get_merge_key(field, value[0])
    return [_outline_value(item, "") | {merge_key: item[merge_key]} for item in value]


def is_placeholder(value: Any) -> bool:
    """Return whether a field's value is hidden. JSON text is hidden as a whole if a part of it is."""
    if isinstance(value, list) and len(value) == 1:
        value = value[0]
    return isinstance(value, str) and _PLACEHOLDER.search(value) is not None


def reveal_public_parts(text: str) -> str:
    """Replace each placeholder that carries a public part with that part, which may be empty."""
    return _PLACEHOLDER.sub(lambda match: match[0] if match[1] is None else unquote(match[1]), text)


def has_placeholders(data: Any) -> bool:
    return is_placeholder(msgspec.json.encode(data).decode())


def fill_placeholders(hidden: Manifest, source: Manifest) -> tuple[Manifest, list[str]]:
    """Return `hidden` with the values that `source` has in the places of its placeholders, and the paths of those."""
    if not has_placeholders(hidden):
        return hidden, []
    filled, paths = deepcopy(hidden), []
    for path, holder, key in list_values(filled):
        if not is_placeholder(holder[key]):
            continue
        value = follow_path(source, path.split("/"))
        if value not in (None, "", []) and not is_placeholder(value):
            holder[key] = deepcopy(value)
            paths.append(path)
    return filled, paths


def mask_placeholders(manifest: Manifest) -> Manifest:
    """Return a copy that can be stored: it has the mask that users see instead of each placeholder."""
    return msgspec.json.decode(_PLACEHOLDER.sub(MASK, msgspec.json.encode(manifest).decode()), type=Manifest)
