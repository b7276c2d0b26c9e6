"""A thread-safe, in-memory least-recently-used cache."""

from collections import OrderedDict
from collections.abc import Callable, Hashable
from threading import Lock
from typing import Generic, TypeVar

from scheduler.models.transactions import PendingWrite, find_pending_write, is_in_effect
from scheduler.store.visibility import are_values_hidden

Key = TypeVar("Key", bound=Hashable)
Value = TypeVar("Value")


class LRUCache(Generic[Key, Value]):
    """A thread-safe cache of the `most` most recently used values. Values are shared, so do not modify them.

    Requests that may not see sensitive values have entries of their own. What a transaction caches after a write is
    its own until it commits, and is never returned after a rollback.
    """

    def __init__(self, most: int) -> None:
        self._most = most
        self._values: OrderedDict[tuple[Key, bool], tuple[Value, PendingWrite | None]] = OrderedDict()
        self._mutex = Lock()

    def get(self, key: Key) -> Value | None:
        entry = key, are_values_hidden()
        with self._mutex:
            if entry not in self._values:
                return None
            self._values.move_to_end(entry)
            value, write = self._values[entry]
        return value if is_in_effect(write) else None

    def put(self, key: Key, value: Value) -> Value:
        entry = key, are_values_hidden()
        with self._mutex:
            self._values[entry] = value, find_pending_write()
            self._values.move_to_end(entry)
            while len(self._values) > self._most:
                self._values.popitem(last=False)
        return value

    def get_or_create(self, key: Key, make: Callable[[], Value]) -> Value:
        """Return the cached value for `key`, calling `make` and caching its result on a miss.

        No lock is held during `make`, so concurrent callers may both compute the value.
        """
        found = self.get(key)
        return self.put(key, make()) if found is None else found

    def clear(self) -> None:
        with self._mutex:
            self._values.clear()

    def discard(self, matches: Callable[[Key], bool]) -> None:
        with self._mutex:
            for entry in [entry for entry in self._values if matches(entry[0])]:
                del self._values[entry]
