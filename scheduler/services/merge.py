"""Compares manifests and merges concurrent edits of one object (a three-way merge)."""

from collections import Counter
from collections.abc import Iterator
from typing import Any

from scheduler.manifests.paths import found

MISSING = object()  # a field that is not there


def changed_paths(before: Any, after: Any, path: str = "") -> list[str]:
    """Return the paths of the fields that differ, such as `metadata.labels[team]`. Lists are compared as a whole."""
    return [where for where, _, _ in compare_fields(before, after, path)]


def merge_edits(base: Any, mine: Any, theirs: Any) -> tuple[Any, list[str]]:
    """Merge two edits of `base`. Return the result and the conflicting paths, where `mine` wins."""
    clashes: list[str] = []
    return _merge_values(base, mine, theirs, "", clashes), clashes


def _merge_values(base: Any, mine: Any, theirs: Any, path: str, clashes: list[str]) -> Any:
    if mine in (theirs, base):
        return theirs
    if theirs == base:
        return mine
    if not (isinstance(mine, dict) and isinstance(theirs, dict)):
        clashes.append(path)
        return mine
    before = base if isinstance(base, dict) else {}
    made = {}
    for name in [*theirs, *(name for name in mine if name not in theirs)]:
        was, own, other = (side.get(name, MISSING) for side in (before, mine, theirs))
        value = _merge_values(was, own, other, join_path(path, name), clashes)
        if value is not MISSING:
            made[name] = value
    return made


def overlay_change(old: Any, new: Any, target: Any) -> Any:
    """Apply the change from `old` to `new` to `target`, and keep its changes to other fields and list items."""
    if target == old:
        return new
    if new == old:
        return target
    if new is MISSING and isinstance(old, list):  # remove only the items that were known
        return overlay_change(old, [], target) or MISSING
    if isinstance(new, list) and all(isinstance(item, dict) for item in new):
        return list(overlay_change(*map(_index_items, (old, new, target))).values())
    if not isinstance(new, dict) or target is MISSING:
        return new
    sides = [side if isinstance(side, dict) else {} for side in (old, new, target)]
    merged = {name: overlay_change(*(side.get(name, MISSING) for side in sides)) for name in sides[2] | new}
    return {name: value for name, value in merged.items() if value is not MISSING}


def _index_items(items: Any) -> dict[str, Any]:
    """Identify the items of a list by name, or else by content. Repeated ones stay apart."""
    indexed: dict[str, Any] = {}
    seen: Counter[str] = Counter()
    for item in items if isinstance(items, list) else ():
        identity = repr(found(item, ("name",)) or _get_condition_type(item) or item)
        seen[identity] += 1
        indexed[f"{identity} {seen[identity]}"] = item
    return indexed


def _get_condition_type(item: Any) -> Any:
    return found(item, ("status",)) and found(item, ("type",))


def compare_fields(before: Any, after: Any, path: str) -> Iterator[tuple[str, Any, Any]]:
    """Yield the path and both values of each field that differs. An absent one is `MISSING`."""
    if before == after:
        return
    if not (isinstance(before, dict) and isinstance(after, dict)):
        yield path, before, after
        return
    for name in [*before, *(name for name in after if name not in before)]:
        yield from compare_fields(before.get(name, MISSING), after.get(name, MISSING), join_path(path, name))


def join_path(path: str, name: str) -> str:
    """Append a key to a field path in the API server's style: `a.b`, or `a[b/c]` if the key is not an identifier."""
    if not path:
        return name
    return f"{path}.{name}" if name.isidentifier() else f"{path}[{name}]"
