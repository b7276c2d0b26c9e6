"""Keys, locks and the SQLite database, as files that only their owner can read, and the atomic writing of files."""

import fcntl
import os
import secrets
import sqlite3
import stat
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import IO, Any, BinaryIO

from django.core.exceptions import ImproperlyConfigured

PRIVATE = 0o600
SQLITE_SUFFIXES = ("", "-wal", "-shm", "-journal")


class PrivateConnection(sqlite3.Connection):
    """A connection that first gives the database and its side files mode 0600. Pass it as `factory`."""

    def __init__(self, database: str | Path, *args: Any, **kwargs: Any) -> None:
        if not str(database).startswith((":memory:", "file:")):
            _restrict_database(os.path.realpath(database))
        super().__init__(database, *args, **kwargs)


def _restrict_database(path: str) -> None:
    """Create the file or correct its mode. SQLite copies that mode to new side files, and reports any error itself."""
    with suppress(OSError):
        # Only a new file is opened: closing a descriptor would release this process's locks on the database.
        os.close(os.open(path, os.O_CREAT | os.O_EXCL, PRIVATE))
    for file in (path + suffix for suffix in SQLITE_SUFFIXES):
        with suppress(OSError):
            if os.path.isfile(file) and (mode := os.stat(file).st_mode) & 0o077:
                os.chmod(file, mode & PRIVATE)


def restrict_output(stream: IO[Any]) -> None:
    """Make the stream's file private if it is empty, as after a shell's `>`. A pipe or a log stays as it is."""
    with suppress(OSError):  # no descriptor, another owner, or a file system without modes
        status = os.fstat(stream.fileno())
        if stat.S_ISREG(status.st_mode) and not status.st_size:
            os.fchmod(stream.fileno(), status.st_mode & PRIVATE)


def load_secret_key(file: Path) -> str:
    """Return the key in `file`, after generating one if the file is missing or empty."""
    try:
        if key := _read_key(file):
            return key
        with lock_file(file.with_suffix(".lock")):  # processes that start together must get the same key
            return _read_key(file) or _write_key(file)
    except OSError as error:
        raise ImproperlyConfigured(f"Cannot read or create the secret key {file}: {error.strerror}.") from None


def _read_key(file: Path) -> str:
    return file.read_text().strip() if file.exists() else ""


def _write_key(file: Path) -> str:
    key = secrets.token_urlsafe(50)
    write_private_file(file, key)
    return key


def write_private_file(file: Path, text: str) -> None:
    """Replace the file whole or not at all."""
    draft = file.with_suffix(".new")
    draft.touch(PRIVATE)
    with replace_file(file, draft) as stream:
        stream.write(text.encode())


@contextmanager
def replace_file(file: Path, draft: Path | None = None, *, is_durable: bool = True) -> Iterator[BinaryIO]:
    """Yield a stream to a draft, by default beside `file`, and rename it to `file` if the block succeeds.

    Without `is_durable`, it does not wait for the disk, so a power cut may leave the file empty.
    """
    draft = draft or file.with_suffix(".new")
    try:
        with draft.open("wb") as stream:
            yield stream
            if is_durable:
                stream.flush()
                os.fsync(stream.fileno())
        draft.replace(file)
    finally:
        draft.unlink(missing_ok=True)


@contextmanager
def lock_file(path: Path, *, wait: bool = True) -> Iterator[None]:
    """Hold an exclusive lock on a new or existing file. Without `wait`, raise `BlockingIOError` if it is taken."""
    descriptor = os.open(path, os.O_CREAT | os.O_RDWR | os.O_NOFOLLOW, PRIVATE)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | (0 if wait else fcntl.LOCK_NB))
        yield
    finally:
        os.close(descriptor)
