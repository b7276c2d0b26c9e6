"""The base class of every command, whose streams pass all text through one filter before it is coloured."""

import sys
from collections.abc import Callable
from typing import Any, TextIO

import msgspec
from django.core.management.base import BaseCommand, CommandError, OutputWrapper

from scheduler.engine.credentials import remove_credentials
from scheduler.engine.errors import PodiumError
from scheduler.engine.formatting import escape_controls

USAGE_ERROR = 2


def clean_error(text: str) -> str:
    """Filter text for standard error or a log, which hold no commands or data whose URLs must stay whole."""
    return escape_controls(remove_credentials(text))


def format_json(value: object) -> str:
    return msgspec.json.format(msgspec.json.encode(value)).decode()


class _CleanStream(OutputWrapper):
    """`file` is the stream without the filter, for text that was filtered and then coloured, or is escaped data."""

    def __init__(self, out: TextIO, clean: Callable[[str], str]) -> None:
        super().__init__(out)
        self.file = out
        self._clean = clean

    def write(  # type: ignore[override]
        self, msg: str = "", style_func: Callable[[str], str] | None = None, ending: str | None = None
    ) -> None:
        super().write(self._clean(msg), style_func, ending)


class PodiumCommand(BaseCommand):
    """A command that cannot print a terminal escape or a text-direction control by accident."""

    stdout: _CleanStream
    stderr: _CleanStream

    def __init__(
        self,
        stdout: TextIO | None = None,
        stderr: TextIO | None = None,
        no_color: bool = False,
        force_color: bool = False,
    ) -> None:
        super().__init__(stdout, stderr, no_color, force_color)
        self._set_streams(stdout or sys.stdout, stderr or sys.stderr)

    def _set_streams(self, stdout: TextIO, stderr: TextIO) -> None:
        style = self.stderr.style_func
        self.stdout = _CleanStream(stdout, escape_controls)
        self.stderr = _CleanStream(stderr, clean_error)
        self.stderr.style_func = style

    def execute(self, *args: Any, **options: Any) -> Any:
        stdout = options.pop("stdout", None) or getattr(self.stdout, "file", self.stdout)  # a caller may assign one
        stderr = options.pop("stderr", None) or getattr(self.stderr, "file", self.stderr)
        self._set_streams(stdout, stderr)
        try:
            return super().execute(*args, **options)
        except PodiumError as error:  # its message is meant for the user
            raise CommandError(str(error)) from None

    def print_line(self, line: str) -> None:
        self.stdout.write(line)
        self.stdout.flush()
