"""Follows a write inside a transaction to its commit or rollback.

A rollback frees event numbers for other events, so what memory holds of a write counts only while the write does.
"""

from collections.abc import Callable
from dataclasses import dataclass

from django.db import connection, transaction


@dataclass(eq=False, slots=True)
class PendingWrite:
    """A commit hook. Django has no hook for rollbacks, but it drops the commit hooks of what it rolls back."""

    position: int
    is_committed: bool = False

    def __call__(self) -> None:
        self.is_committed = True


def record_pending_write() -> None:
    """Note that the open transaction, if there is one, has changed a cluster."""
    transaction.on_commit(PendingWrite(len(connection.run_on_commit)))


def find_pending_write() -> PendingWrite | None:
    """Return the open transaction's latest write. No earlier one can be rolled back without it."""
    hooks = (entry[1] for entry in reversed(connection.run_on_commit))
    return next((hook for hook in hooks if isinstance(hook, PendingWrite)), None)


def is_in_effect(write: PendingWrite | None) -> bool:
    """Return whether this thread's queries see the write. None stands for committed data."""
    if write is None or write.is_committed:
        return True
    hooks = connection.run_on_commit
    return write.position < len(hooks) and hooks[write.position][1] is write


def defer_until_commit(action: Callable[[], object]) -> None:
    """Call `action` once the pending writes are committed. Unlike `on_commit`, this needs no database."""
    if find_pending_write() is None:
        action()
    else:
        transaction.on_commit(action)
