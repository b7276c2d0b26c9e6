"""The record of an object's sensitive values that stays when the values themselves are dropped."""

from collections.abc import Iterator
from contextlib import suppress
from typing import Any
from urllib.parse import quote

import msgspec

from scheduler.engine.objects.base import Manifest

DIGESTS_ANNOTATION = "podium.dev/digests"
REDACTED_VALUE = "(redacted)"
"""What redaction leaves of a value that Podium does not read, such as an annotation's."""


class Digests(msgspec.Struct, frozen=True, omit_defaults=True):
    """A digest of each sensitive value of an object, by its path. Only those with the same `key` can be compared.

    `values` were deleted, and `replaced` now read `REDACTED_VALUE`. Without a key, the digests are empty, and only
    show where the values are.
    """

    key: str = ""
    values: dict[str, str] = {}
    replaced: dict[str, str] = {}


def list_steps(value: Any) -> Iterator[tuple[str, str | int]]:
    """Yield the step of a path that leads to each part of a value, and that part's key or index.

    List items are addressed by name where possible, so that a path survives the insertion of another item.
    """
    if isinstance(value, dict):
        yield from ((quote(str(key), safe=""), key) for key in value)
    seen = set()
    for index, item in enumerate(value if isinstance(value, list) else ()):
        step = f"={quote(str(item['name']), safe='')}" if isinstance(item, dict) and "name" in item else ""
        yield step if step and step not in seen else str(index), index
        seen.add(step)


def list_values(value: Any, prefix: str = "") -> Iterator[tuple[str, Any, str | int]]:
    """Yield the path of every part of a manifest, at any depth, with the value that holds it and its key there."""
    for step, key in list_steps(value):
        yield prefix + step, value, key
        if isinstance(value[key], dict | list):
            yield from list_values(value[key], f"{prefix}{step}/")


def follow_path(value: Any, steps: list[str]) -> Any:
    """Return the part of a value that the steps of a path lead to, or None."""
    for step in steps:
        key = dict(list_steps(value)).get(step)
        value = None if key is None else value[key]
    return value


def has_redacted_values(value: Any) -> bool:
    return f'"{REDACTED_VALUE}"'.encode() in msgspec.json.encode(value)


def read_digests(manifest: Manifest) -> Digests | None:
    with suppress(msgspec.DecodeError, TypeError):
        text = (manifest["metadata"].get("annotations") or {}).get(DIGESTS_ANNOTATION, "")
        return msgspec.json.decode(text, type=Digests)
    return None
