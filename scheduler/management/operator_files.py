"""Reads the file with which a user extends the operator table."""

from argparse import ArgumentParser
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from django.conf import settings

from scheduler.engine.errors import Invalid
from scheduler.engine.operators.table import Operator, parse_table, set_added_operators

MAX_BYTES = 1 << 20


def add_operators_option(parser: ArgumentParser) -> None:
    text = "entries for the operator table, which say what pods a custom kind asks for (default: PODIUM_OPERATORS)"
    parser.add_argument("--operators", metavar="FILE", help=text)


def read_operators(name: str) -> list[Operator]:
    """Read a file of table entries, or none if `name` is empty. Raises Invalid, with a message that names the file."""
    if not name:
        return []
    try:
        with Path(name).open("rb") as file:
            text = file.read(MAX_BYTES + 1)
        if len(text) > MAX_BYTES:
            raise Invalid("must be no more than 1 MiB")
        return parse_table(text)
    except OSError as error:
        raise Invalid(f"{name}: {error.strerror}") from None
    except Invalid as error:
        raise Invalid(f"{name}: {error}") from None


@contextmanager
def use_operators(name: str | None) -> Iterator[None]:
    """Extend the table within the block by the named file, or else by the one in PODIUM_OPERATORS. Raises Invalid."""
    previous = set_added_operators(read_operators(name or settings.PODIUM_OPERATORS))
    try:
        yield
    finally:
        set_added_operators(previous)
