"""Follows a write inside a transaction to its commit or rollback.

A rollback frees event numbers for other events, so what memory holds of a write counts only while the write does.
Django drops the commit hooks of what `atomic()` rolls back. `_RollbackWatcher` notices every other rollback.
"""

import re
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from typing import Any

from django.db import Error, connection, transaction

_CONTROL = re.compile(
    r"\s*(?P<verb>SAVEPOINT|RELEASE|ROLLBACK)\b(?:\s+(?:TRANSACTION|WORK)\b)?(?:\s+TO\b)?(?:\s+SAVEPOINT\b)?"
    r'\s*"?(?P<name>[^";\s]*)',
    re.IGNORECASE,
)


@dataclass(eq=False, slots=True)
class PendingWrite:
    """A commit hook, at `position` among the connection's hooks."""

    position: int
    is_committed: bool = False
    is_rolled_back: bool = False

    def __call__(self) -> None:
        self.is_committed = not self.is_rolled_back


def record_pending_write() -> None:
    """Note that the open transaction, if there is one, has changed a cluster."""
    _add_commit_hook(PendingWrite(len(connection.run_on_commit)))


def find_pending_write() -> PendingWrite | None:
    """Return the open transaction's latest write. No earlier one can be rolled back without it."""
    hooks = (entry[1] for entry in reversed(connection.run_on_commit))
    return next((hook for hook in hooks if isinstance(hook, PendingWrite) and not hook.is_rolled_back), None)


def is_in_effect(write: PendingWrite | None) -> bool:
    """Return whether this thread's queries see the write. None stands for committed data."""
    if write is None or write.is_committed:
        return True
    hooks = connection.run_on_commit
    return not write.is_rolled_back and write.position < len(hooks) and hooks[write.position][1] is write


def defer_until_commit(action: Callable[[], object]) -> None:
    """Call `action` once the pending writes are committed. Unlike `on_commit`, this needs no database."""
    write = find_pending_write()
    if write is None:
        action()
    else:
        _add_commit_hook(lambda: write.is_committed and action())


def watch_rollbacks(connection: Any, **_: object) -> None:
    """Receive `connection_created`."""
    if not any(isinstance(wrapper, _RollbackWatcher) for wrapper in connection.execute_wrappers):
        watcher = _RollbackWatcher(connection)
        connection.execute_wrappers.insert(0, watcher)  # Django removes a temporary wrapper from the end
        connection.commit = partial(watcher.commit, connection.commit)


def _add_commit_hook(hook: Callable[[], object]) -> None:
    if connection.in_atomic_block or connection.get_autocommit():
        transaction.on_commit(hook)
    else:  # `on_commit` refuses a transaction that began with `set_autocommit(False)`
        connection.run_on_commit.append((set(), hook, False))  # type: ignore[arg-type]


class _RollbackWatcher:
    """Marks the writes that a manual savepoint, plain SQL or the database itself rolls back."""

    def __init__(self, watched: Any) -> None:
        self._connection = watched
        self._savepoints: list[tuple[str, int]] = []  # each one's name, and the number of hooks before it

    def __call__(self, execute: Callable[..., Any], sql: Any, params: Any, many: bool, context: dict[str, Any]) -> Any:
        try:
            result = execute(sql, params, many, context)
        except Error:
            if self._connection.vendor == "sqlite" and not self._connection.connection.in_transaction:
                self._mark_writes(0)  # some errors, such as a full disk, end the transaction
            raise
        if control := _CONTROL.match(str(sql)):
            self._follow_statement(control["verb"].upper(), control["name"].lower())
        return result

    def commit(self, commit: Callable[[], None]) -> None:
        """After a failed statement, PostgreSQL answers a commit with a rollback, and reports no error."""
        driver = self._connection.connection
        if self._connection.vendor == "postgresql" and driver and driver.info.transaction_status.name == "INERROR":
            self._mark_writes(0)
        commit()
        self._savepoints.clear()

    def _follow_statement(self, verb: str, name: str) -> None:
        savepoints = self._savepoints
        if verb == "SAVEPOINT":
            savepoints.append((name, len(self._connection.run_on_commit)))
            return
        index = next((index for index in reversed(range(len(savepoints))) if savepoints[index][0] == name), None)
        if verb == "ROLLBACK":
            self._mark_writes(0 if index is None else savepoints[index][1])
        if index is not None:
            del savepoints[index + 1 if verb == "ROLLBACK" else index :]

    def _mark_writes(self, first: int) -> None:
        for _, hook, _ in self._connection.run_on_commit[first:]:
            if isinstance(hook, PendingWrite):
                hook.is_rolled_back = True
