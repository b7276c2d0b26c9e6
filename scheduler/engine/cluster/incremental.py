"""Carries what was derived from the objects of one state to a related state, by looking only at their difference."""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterable, Iterator, Mapping, Sequence
from itertools import compress
from operator import is_not
from typing import Any, NamedTuple, TypeAlias, TypeVar, cast

from scheduler.engine.objects import KubernetesObject

_T = TypeVar("_T")
_Objects: TypeAlias = Mapping[str, KubernetesObject]
_MAX_ENTRIES = 1024


class Difference(NamedTuple):
    """The objects of one kind in two states, and the keys of those that were added, replaced or deleted."""

    old: _Objects
    new: _Objects
    keys: Sequence[str]

    def iterate_pairs(self) -> Iterator[tuple[KubernetesObject | None, KubernetesObject | None]]:
        return zip(map(self.old.get, self.keys), map(self.new.get, self.keys), strict=True)


Update: TypeAlias = Callable[[_T, Mapping[str, Difference]], _T]
"""Returns the next value from an earlier one, which it must not modify, and the differences by kind."""


class _Version(NamedTuple):
    number: int
    objects: _Objects


_NO_VERSION = _Version(0, {})


class IncrementalCache:
    """The latest value under each name, with the objects that it follows from. A cluster shares it with all its forks.

    Objects are immutable, so those that are identical in two states have not changed. An entry is only ever replaced,
    which lets threads share the cache without a lock.
    """

    def __init__(self) -> None:
        self._entries: dict[Hashable, tuple[dict[str, _Version], Any]] = {}
        self._versions: dict[str, _Version] = {}
        self._differences: dict[str, Difference] = {}

    def derive(
        self, name: Hashable, objects: Mapping[str, _Objects], numbers: Mapping[str, int], empty: _T, update: Update[_T]
    ) -> _T:
        """Return the value for the kinds in `numbers`, which has their versions. `empty` is that for no objects."""
        earlier, value = self._entries.get(name, ({}, empty))
        current = self._copy_versions(objects, numbers)
        differences = {
            kind: self._compare(kind, earlier.get(kind, _NO_VERSION).objects, current.get(kind, _NO_VERSION).objects)
            for kind in earlier | current
        }
        if any(difference.keys for difference in differences.values()):
            value = update(value, differences)
        if len(self._entries) >= _MAX_ENTRIES and name not in self._entries:
            self._entries = {}
        self._entries[name] = current, value
        return cast("_T", value)

    def put(self, name: Hashable, objects: Mapping[str, _Objects], numbers: Mapping[str, int], value: object) -> None:
        """Store a value that the caller has kept up to date itself."""
        self._entries[name] = self._copy_versions(objects, numbers), value

    def _copy_versions(self, objects: Mapping[str, _Objects], numbers: Mapping[str, int]) -> dict[str, _Version]:
        versions = {}
        for kind, number in numbers.items():
            version = self._versions.get(kind)
            if version is None or version.number != number:
                version = self._versions[kind] = _Version(number, dict(objects.get(kind, ())))
            versions[kind] = version
        return versions

    def _compare(self, kind: str, old: _Objects, new: _Objects) -> Difference:
        if old is new:
            return Difference(old, new, ())
        if not old:
            return Difference(old, new, list(new))
        difference = self._differences.get(kind)
        if difference is None or difference.old is not old or difference.new is not new:
            difference = self._differences[kind] = Difference(old, new, _list_changed_keys(old, new))
        return difference


def _list_changed_keys(old: _Objects, new: _Objects) -> list[str]:
    keys = list(new)
    if keys[: len(old)] == list(old):  # nothing was deleted, so no key has to be looked up
        return [*compress(keys, map(is_not, new.values(), old.values())), *keys[len(old) :]]
    keys = list(compress(new, map(is_not, new.values(), map(old.get, new))))
    added = sum(key not in old for key in keys)
    return keys if len(old) + added == len(new) else [*keys, *(old.keys() - new.keys())]


def regroup_keys(
    classify: Callable[[Any], Hashable], groups: Mapping[Any, Sequence[str]], differences: Mapping[str, Difference]
) -> Mapping[Any, Sequence[str]]:
    """Update the keys of one kind's objects, which are grouped by `classify`. None and False are no groups."""
    (difference,) = differences.values()
    joining = _classify_keys(classify, difference.new, difference.keys)
    affected = {*joining.values(), *_classify_keys(classify, difference.old, difference.keys).values()}
    if not affected:
        return groups
    changed = set(difference.keys)
    members = {key: group for group in affected for key in groups.get(group, ()) if key not in changed} | joining
    renewed: dict[Hashable, list[str]] = {}
    for key in select_in_order(difference.new, members):
        renewed.setdefault(members[key], []).append(key)
    regrouped = {**groups, **renewed}
    for group in affected - renewed.keys():
        del regrouped[group]
    return regrouped


def _classify_keys(classify: Callable[[Any], Hashable], objects: _Objects, keys: Iterable[str]) -> dict[str, Hashable]:
    groups = ((key, classify(objects[key])) for key in filter(objects.__contains__, keys))
    return {key: group for key, group in groups if group is not None and group is not False}


def select_in_order(keys: Iterable[str], wanted: Mapping[str, object]) -> Iterable[str]:
    """Return the keys of `wanted`, all of which are in `keys`, in the order that they have there."""
    return filter(wanted.__contains__, keys) if len(wanted) > 1 else wanted
