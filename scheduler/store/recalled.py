"""Keeps small results of queries about the events up to some number, for all requests of a process.

A committed event never changes. Results are kept only within `keep_summaries`, which knows the log without a query.
"""

from collections.abc import Hashable, Mapping, Sequence
from typing import Any

from scheduler.store.queries import read_rows
from scheduler.store.summary import find_committed_summary

_MAX_ROWS = 128  # of a result; a larger one is a replay, which seldom repeats
_MAX_RESULT_LETTERS = 100_000
_MAX_LETTERS = 3_000_000  # of all results; at about 20,000 for an action, they last for a minute in a class
_ENTRY_LETTERS = 200  # what the dictionary and the tuples take


class _Memory:
    """Once it is full, it starts again. Unlike an LRU cache, that needs no lock and no work for a hit."""

    def __init__(self) -> None:
        self.logs: dict[Hashable, dict[Hashable, Any]] = {}
        self.letters = 0


_memory = _Memory()


def get_recalled(cluster_id: int, last: int) -> dict[Hashable, Any] | None:
    """Return what is kept of a log, or None if nothing about the events up to `last` may be kept."""
    summary = find_committed_summary(cluster_id, last)
    return _memory.logs.setdefault((cluster_id, summary.created), {}) if summary else None


def remember(recalled: dict[Hashable, Any] | None, rows: Sequence[object], entries: Mapping[Any, Any]) -> None:
    """Add the entries, which were made of these rows, unless those are many or large."""
    if recalled is None or len(rows) > _MAX_ROWS or (letters := len(repr(rows))) > _MAX_RESULT_LETTERS:
        return
    recalled.update(entries)
    _memory.letters += letters + _ENTRY_LETTERS * len(entries)
    if _memory.letters > _MAX_LETTERS:
        _memory.logs, _memory.letters = {}, 0


def recall_rows(cluster_id: int, last: int, statement: str, *parameters: int | str) -> list[tuple[Any, ...]]:
    """Run a query that reads nothing but events up to `last`, unless its result is kept."""
    recalled, key = get_recalled(cluster_id, last), (statement, parameters)
    if recalled is not None and key in recalled:
        return list(recalled[key])
    rows = read_rows(statement, *parameters)
    remember(recalled, [key, *rows], {key: tuple(rows)})
    return rows
