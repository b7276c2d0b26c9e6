"""Repeats a change to a manifest on another version of it (a three-way merge that knows the items of lists)."""

from typing import Any

from scheduler.engine.objects.base import Manifest

_ITEM_KEYS = (("name",), ("type",), ("key", "effect"))  # such as containers, conditions and taints


def rebase_change(base: Manifest, changed: Manifest, current: Manifest) -> tuple[Manifest, list[str]]:
    """Return `current` with the change from `base`, and the paths that both have changed. There, `changed` wins."""
    conflicts: list[str] = []
    return _merge_values(base, changed, current, "", conflicts), conflicts


def _merge_values(base: Any, changed: Any, current: Any, path: str, conflicts: list[str]) -> Any:
    """None stands for an absent field."""
    if changed in (base, current):
        return current
    if current == base:
        return changed
    sides = [base, changed, current]
    is_removed = changed is None or current is None
    is_removed_item = is_removed and path.endswith("]")  # half of an item would be invalid
    if all(isinstance(side, dict | None) for side in sides) and not is_removed_item:
        return _merge_fields([side or {} for side in sides], path, conflicts) or None
    if indexed := _index_lists(sides):
        return list(_merge_fields(indexed, path, conflicts, are_items=True).values()) or None
    conflicts.append(path)
    return changed


def _merge_fields(sides: list[Manifest], path: str, conflicts: list[str], *, are_items: bool = False) -> Manifest:
    base, changed, current = sides
    keeps_order = [name for name in base if name in changed] == list(changed)[: len(base.keys() & changed.keys())]
    merged = {}
    for name in current | changed if keeps_order else changed | current:
        inner = f"{path}[{name}]" if are_items else f"{path}.{name}".removeprefix(".")
        value = _merge_values(base.get(name), changed.get(name), current.get(name), inner, conflicts)
        if value is not None:
            merged[name] = value
    return merged


def _index_lists(sides: list[Any]) -> list[Manifest]:
    """Return each list's items by the fields that identify them, or [] if there are no such fields."""
    if not all(isinstance(side, list | tuple | None) for side in sides):
        return []
    items = [item for side in sides for item in side or ()]
    for fields in _ITEM_KEYS:
        if all(isinstance(item, dict) and fields[0] in item for item in items):
            indexed = [{_identify_item(item, fields): item for item in side or ()} for side in sides]
            if sum(map(len, indexed)) == len(items):
                return indexed
    return []


def _identify_item(item: Manifest, fields: tuple[str, ...]) -> str:
    return ":".join(str(item[field]) for field in fields if item.get(field))
