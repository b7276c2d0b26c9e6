"""Finds the fields of other managers that a server-side apply would change.

An API server compares what a client has sent with what it has stored. So `cpu: "0.5"` changes `cpu: 500m`, and so does
a null, or a value that is set as a whole and lacks its defaults.
"""

from collections.abc import Iterator
from typing import Any, NamedTuple

from scheduler.engine.admission.shaping import shape_manifest
from scheduler.engine.objects import copy_without_nulls
from scheduler.engine.objects.base import Manifest
from scheduler.engine.objects.digests import REDACTED_VALUE
from scheduler.engine.objects.field_sets import FieldSet, Splitter, format_item_path, get_part_name
from scheduler.engine.validation.equivalence import are_equivalent


class Conflict(NamedTuple):
    """A contested field, by its `path` in the API server's form and as a `field` set.

    It is not certain if the object lacks the field or its value, which Podium may not have kept.
    """

    path: str
    field: FieldSet
    is_certain: bool


class _SharedField(NamedTuple):
    """A field that both an apply and another manager set. It is this `conflict` if `new` changes `old`."""

    conflict: Conflict
    name: str
    parent: str
    old: Any
    new: Any
    is_whole: bool


def list_conflicts(served: Manifest, sent: Manifest, theirs: FieldSet, split: Splitter) -> list[Conflict]:
    """Return the fields of `theirs` that `sent` changes in an object as it is served, in the API server's order."""
    return [
        field.conflict
        for field in _list_shared(served, sent, theirs, split, "")
        if field.old is None or (field.is_whole and field.old != field.new)
    ]


def infer_conflicts(kept: Manifest, sent: Manifest, theirs: FieldSet, split: Splitter) -> list[Conflict]:
    """Do `list_conflicts` for an object as Podium has kept it, which may lack defaults and unread fields."""
    found = {
        field.conflict.path: field.conflict
        for field in _list_shared(kept, sent, theirs, split, "")
        if field.is_whole and not _means_same(field)
    }
    for field in _list_shared(shape_manifest(copy_without_nulls(sent)), sent, theirs, split, ""):
        if field.is_whole and field.new and field.old not in (None, field.new):  # no server stores it in this form
            found[field.conflict.path] = field.conflict._replace(is_certain=True)
    return list(found.values())


def _means_same(field: _SharedField) -> bool:
    if isinstance(field.old, str) and isinstance(field.new, str):
        return field.old == field.new
    return are_equivalent({field.name: field.old}, {field.name: field.new}, field.parent)


def _list_shared(live: Any, sent: Any, theirs: FieldSet, split: Splitter, parent: str) -> Iterator[_SharedField]:
    """Yield each field of `theirs` that `sent` replaces as a whole, and each map that they have left empty."""
    present, wanted = split(live, parent) or {}, split(sent, parent) or {}
    for key in sorted(wanted.keys() & theirs.keys(), key=lambda key: (bool(theirs[key]), key)):
        name, old, new = get_part_name(key), present.get(key), wanted[key]
        step = f".{name}" if name else format_item_path(parent, new)
        is_whole = _replaces_whole(old, new, name, split)
        if is_whole or (isinstance(new, dict) and not theirs[key]):
            conflict = Conflict(step, {key: {}}, present.get(key, REDACTED_VALUE) != REDACTED_VALUE)
            yield _SharedField(conflict, name, parent, old, new, is_whole)
        else:
            for inner in _list_shared(old, new, theirs[key], split, name):
                path, field, is_certain = inner.conflict
                yield inner._replace(conflict=Conflict(step + path, {key: field}, is_certain))


def _replaces_whole(old: Any, new: Any, name: str, split: Splitter) -> bool:
    """Return whether the new value takes the place of the old one. A null removes nothing of a value with parts."""
    has_parts = split(old, name) is not None
    return not has_parts if new is None else split(new, name) is None or (bool(old) and not has_parts)
