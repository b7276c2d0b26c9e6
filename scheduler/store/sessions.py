"""Reads the sessions of open boards. It is apart from `accounts`, which must import without the sessions app."""

from collections.abc import Collection

from django.contrib.sessions.models import Session
from django.utils import timezone

from scheduler.store.queries import Columns, format_placeholders, read_rows

_SESSION = Columns(Session)


def load_unexpired_sessions(keys: Collection[str]) -> list[Session]:
    if not keys:
        return []
    rows = read_rows(
        f"SELECT {_SESSION.sql} FROM {_SESSION.table} WHERE session_key IN {format_placeholders(keys)}", *keys
    )
    return [session for session in map(_SESSION.build_instance, rows) if session.expire_date > timezone.now()]
