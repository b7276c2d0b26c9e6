"""Get and set nested manifest values by their path of keys."""

from collections.abc import Iterable
from typing import Any

Path = tuple[str, ...]


def found(manifest: dict[str, Any], path: Iterable[str]) -> Any:
    """Return the value at `path` in the manifest, or None if it is missing."""
    value: Any = manifest
    for step in path:
        value = value.get(step) if isinstance(value, dict) else None
    return value


def list_mappings(value: Any, *path: str) -> list[dict[str, Any]]:
    """Return the mappings in the list at `path`, or [] if there is no list."""
    items = found(value, path)
    return [item for item in items if isinstance(item, dict)] if isinstance(items, list) else []


def put(manifest: dict[str, Any], path: Path, value: Any) -> None:
    """Set the value at `path` in the manifest, or remove the key if the value is None, False or empty."""
    place = manifest
    for step in path[:-1]:
        if not isinstance(place.get(step), dict):
            place[step] = {}
        place = place[step]
    if value is None or value is False or value in ("", [], {}):  # 0 is a value
        place.pop(path[-1], None)
    else:
        place[path[-1]] = value


def dotted(path: Iterable[str]) -> str:
    return ".".join(path)
