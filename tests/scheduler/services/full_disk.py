"""Makes the database reject commits."""

from contextlib import contextmanager
from itertools import count
from unittest.mock import patch

from django.db import OperationalError, connection


@contextmanager
def fill_disk(after=0):
    """Let `after` commits succeed and fail the rest, counting each write outside a transaction as one."""
    commits, commit = count(), connection._commit

    def use_space():
        if next(commits) >= after:
            raise OperationalError("database or disk is full")

    def wrapper(execute, sql, *arguments):
        if sql.startswith(("INSERT", "UPDATE", "DELETE")) and not connection.in_atomic_block:
            use_space()
        return execute(sql, *arguments)

    with connection.execute_wrapper(wrapper), patch.object(connection, "_commit", lambda: use_space() or commit()):
        yield
