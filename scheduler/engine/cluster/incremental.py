"""Carries what was derived from the objects of one state to a related state, by looking only at their difference."""

from collections.abc import Callable, Hashable, Iterable, Iterator, Mapping, Sequence
from copy import copy
from itertools import compress, filterfalse, islice
from operator import attrgetter, is_not
from typing import Any, NamedTuple, cast

from scheduler.engine.objects import KubernetesObject

_Objects = dict[str, KubernetesObject]
_MAX_ENTRIES = 1024


class Difference(NamedTuple):
    """The objects of one kind in two states, and the keys of those that were added, replaced or deleted."""

    old: _Objects
    new: _Objects
    keys: Sequence[str]

    def iterate_pairs(self) -> Iterator[tuple[KubernetesObject | None, KubernetesObject | None]]:
        return zip(map(self.old.get, self.keys), map(self.new.get, self.keys), strict=True)


type Update[T] = Callable[[T, Mapping[str, Difference]], T]
"""Returns the next value from an earlier one, which it must not modify, and the differences by kind."""


class _Version(NamedTuple):
    number: int
    objects: _Objects


_NO_VERSION = _Version(0, {})
_Entry = tuple[dict[str, _Version], Any]


class IncrementalCache:
    """The latest value under each name, with the objects that it follows from. A cluster shares it with all its forks.

    Objects are immutable, so those that are identical in two states have not changed. An entry is only ever replaced,
    which lets threads share the cache without a lock.
    """

    def __init__(self) -> None:
        self._entries: dict[Hashable, _Entry] = {}
        self._own_entries: dict[Hashable, _Entry] = {}
        self._versions: dict[str, _Version] = {}
        self._differences: dict[str, Difference] = {}
        self._twin: list[IncrementalCache] = []  # filled on first use, for all forks

    def fork_twin(self) -> IncrementalCache:
        """Return a fork of a second cache, which shares nothing with this one."""
        if not self._twin:
            self._twin.append(IncrementalCache())
        return self._twin[0].fork()

    def fork(self) -> IncrementalCache:
        other = copy(self)
        other._own_entries = dict(self._own_entries)
        return other

    def derive[T](
        self,
        name: Hashable,
        objects: Mapping[str, _Objects],
        numbers: Mapping[str, int],
        empty: T,
        update: Update[T],
        is_inherited: bool = False,
    ) -> T:
        """Return the value for the kinds in `numbers`, which has their versions. `empty` is that for no objects.

        If it `is_inherited`, only a fork's first value is shared, and each later one follows from the fork's own last.
        That takes more memory, but a run's changes then spoil nothing for the next run.
        """
        own = self._own_entries.get(name)
        earlier, value = own or self._entries.get(name, ({}, empty))
        current = self._copy_versions(objects, numbers, earlier)
        if current != earlier:  # the numbers decide that, and most calls find no change
            differences = {kind: self._compare(kind, earlier, current) for kind in earlier | current}
            if any(map(attrgetter("keys"), differences.values())):
                value = update(value, differences)
        if is_inherited:
            self._own_entries[name] = current, value
        if own is None:
            if len(self._entries) >= _MAX_ENTRIES and name not in self._entries:
                self._entries.clear()
            self._entries[name] = current, value
        return cast("T", value)

    def put(self, name: Hashable, objects: Mapping[str, _Objects], numbers: Mapping[str, int], value: object) -> None:
        """Store a value that the caller has kept up to date itself."""
        self._entries[name] = self._copy_versions(objects, numbers, {}), value

    def _copy_versions(
        self, objects: Mapping[str, _Objects], numbers: Mapping[str, int], earlier: Mapping[str, _Version]
    ) -> dict[str, _Version]:
        versions = {}
        for kind, number in numbers.items():
            version = earlier.get(kind)
            if version is None or version.number != number:
                version = self._versions.get(kind)
            if version is None or version.number != number:
                version = self._versions[kind] = _Version(number, dict(objects.get(kind, ())))
            versions[kind] = version
        return versions

    def _compare(self, kind: str, earlier: Mapping[str, _Version], current: Mapping[str, _Version]) -> Difference:
        old, new = earlier.get(kind, _NO_VERSION).objects, current.get(kind, _NO_VERSION).objects
        if old is new:
            return Difference(old, new, ())
        if not old:
            return Difference(old, new, list(new))
        difference = self._differences.get(kind)
        if difference is None or difference.old is not old or difference.new is not new:
            difference = self._differences[kind] = Difference(old, new, _list_changed_keys(old, new))
        return difference


def _list_changed_keys(old: _Objects, new: _Objects) -> list[str]:
    """Compare by position first, which needs no look-up, but flags all the objects that follow a deleted one."""
    flags = list(map(is_not, old.values(), new.values(), strict=False))
    new_keys = [*compress(new, flags), *islice(reversed(new), len(new) - len(flags))]
    old_keys = [*compress(old, flags), *islice(reversed(old), len(old) - len(flags))]
    changed = compress(new_keys, map(is_not, map(new.get, new_keys), map(old.get, new_keys), strict=True))
    return [*changed, *filterfalse(new.__contains__, old_keys)]


def reread_objects[T](
    read: Callable[[str, Any], T], earlier: Mapping[str, T], differences: Mapping[str, Difference]
) -> Mapping[str, T]:
    """Update what `read` gives for each object of one kind."""
    ((kind, (_, objects, changed)),) = differences.items()
    values = {**earlier, **{key: read(kind, objects[key]) for key in changed if key in objects}}
    return dict(zip(objects, map(values.__getitem__, objects), strict=True))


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
    present = list(filter(objects.__contains__, keys))
    groups = zip(present, map(classify, map(objects.__getitem__, present)), strict=True)
    return {key: group for key, group in groups if group is not None and group is not False}


def select_in_order(keys: Iterable[str], wanted: Mapping[str, object]) -> Iterable[str]:
    """Return the keys of `wanted`, all of which are in `keys`, in the order that they have there."""
    return filter(wanted.__contains__, keys) if len(wanted) > 1 else wanted
