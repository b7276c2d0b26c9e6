"""Removes what deleted rows leave behind in SQLite's files."""

import logging
import sqlite3
from contextlib import closing

from django.db import connection

from config.private_files import PrivateConnection

logger = logging.getLogger(__name__)

WAIT_SECONDS = 5
"""How long to wait for other connections. Writers wait meanwhile, so it is well below their own timeout."""


def erase_deleted_rows(*, rewrites_file: bool) -> None:
    """Empty SQLite's write-ahead log, which has earlier versions of pages. Call this after the deletion's commit.

    `secure_delete` overwrites a deleted row, but not the copies that remain where SQLite has moved it between pages.
    `rewrites_file` removes those too, and blocks writers for as long as it takes to copy the database.
    A failure is logged, because the deletion stands.
    """
    file = connection.settings_dict["NAME"]
    try:
        # Django's own connection may still have a cursor open, and SQLite would then refuse both statements.
        with closing(_connect(file)) as database:
            if rewrites_file:
                database.execute("VACUUM")
            is_busy, _, _ = database.execute("PRAGMA wal_checkpoint(TRUNCATE)").fetchone()
        problem = "the database is in use" if is_busy else ""
    except sqlite3.Error as error:
        problem = str(error)
    if problem:
        logger.warning("Deleted data may remain in %s (%s). Stop Podium, and run VACUUM in SQLite.", file, problem)


def has_database_file() -> bool:
    """Return whether the database is a SQLite file."""
    return connection.vendor == "sqlite" and not connection.is_in_memory_db()  # type: ignore[attr-defined]


def _connect(file: str) -> sqlite3.Connection:
    return sqlite3.connect(file, timeout=WAIT_SECONDS, isolation_level=None, factory=PrivateConnection)
