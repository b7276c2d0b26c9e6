"""Removes nulls from manifests, as the API server does."""

from typing import Any

_NULL_IN_MAP = dict.fromkeys(("requests", "limits", "overhead", "capacity", "allocatable", "allocatedResources"), "0")
_NULL_IN_MAP |= dict.fromkeys(("labels", "annotations", "matchLabels", "nodeSelector"), "")


def copy_without_nulls(value: Any) -> Any:
    """Return a deep copy without null fields. A null becomes "0" in a map of quantities, and "" in a map of labels."""
    if isinstance(value, dict):
        return _copy_map(value, None)
    return _copy_list(value) if isinstance(value, list) else value


def _copy_map(value: dict[str, Any], missing: str | None) -> dict[str, Any]:
    """Copy a mapping recursively, replacing its nulls with `missing`, or dropping them if that is None.

    Scalars are copied inline, because an import calls this several times for every object.
    """
    copy: dict[str, Any] = {}
    # A CSINode driver's `allocatable` is an object with a count, not a map of quantities.
    in_map = {} if "nodeID" in value else _NULL_IN_MAP
    for key, one in value.items():
        if isinstance(one, dict):
            copy[key] = _copy_map(one, in_map.get(key))
        elif isinstance(one, list):
            copy[key] = _copy_list(one)
        elif one is not None:
            copy[key] = one
        elif missing is not None:
            copy[key] = missing
    return copy


def strip_nulls(value: dict[str, Any]) -> None:
    """Remove null fields from a manifest in place.

    A null becomes "0" in a map of quantities, and "" in a map of labels.
    """
    _strip_map(value, {}, "")


def _strip_map(value: dict[str, Any], parent: dict[str, Any], name: str) -> None:
    nulls: list[str] | None = None
    for key, one in value.items():
        kind = type(one)
        if kind is dict:
            _strip_map(one, value, key)
        elif kind is list:
            _strip_list(one)
        elif one is None:
            nulls = [*(nulls or ()), key]
    if nulls:
        missing = None if "nodeID" in parent else _NULL_IN_MAP.get(name)
        for key in nulls:
            if missing is None:
                del value[key]
            else:
                value[key] = missing


def _strip_list(value: list[Any]) -> None:
    for one in value:
        kind = type(one)
        if kind is dict:
            _strip_map(one, {}, "")
        elif kind is list:
            _strip_list(one)


def _copy_list(value: list[Any]) -> list[Any]:
    return [copy_without_nulls(one) if isinstance(one, (dict, list)) else one for one in value]


def select_nulls(value: Any) -> dict[str, Any]:
    """Return where a manifest has null fields, as a tree whose leaves are None. An item's key is its index."""
    parts = value.items() if isinstance(value, dict) else enumerate(value) if isinstance(value, list) else ()
    found = {str(key): None if part is None else select_nulls(part) for key, part in parts}
    return {key: inner for key, inner in found.items() if inner != {}}


def restore_nulls(value: Any, nulls: dict[str, Any]) -> Any:
    """Return a manifest that has lost its null fields with those of `select_nulls`."""
    if isinstance(value, list) and nulls:
        return [restore_nulls(item, nulls.get(str(index)) or {}) for index, item in enumerate(value)]
    if isinstance(value, dict) and nulls:
        restored = {key: restore_nulls(part, nulls.get(key) or {}) for key, part in value.items()}
        return restored | {key: None for key, inner in nulls.items() if inner is None and key not in value}
    return value
