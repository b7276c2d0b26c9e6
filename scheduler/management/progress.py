"""Shows the progress of long operations on one terminal line. It prints nothing if the stream is not a terminal."""

import shutil
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

from scheduler.engine.formatting import strip_controls

EVERY_SECONDS = 0.1
CLEAR = "\r\x1b[K"


@contextmanager
def show_progress(stream: Any, *, quiet: bool = False) -> Iterator[Callable[[str, int, int], None]]:
    """Yield a callback `(stage, done, total)` that shows progress on `stream` if it is a
    terminal. Total 0 means unknown. Set `quiet` while other output leaves unfinished lines there.
    """
    if quiet or not stream.isatty():
        yield lambda stage, done, total: None
        return
    last = 0.0

    def report(stage: str, done: int, total: int) -> None:
        nonlocal last
        now = time.monotonic()
        if now - last >= EVERY_SECONDS:
            last = now
            text = strip_controls(f"{stage} {_amount(done, total)}")
            clear_progress(stream, text[: shutil.get_terminal_size().columns - 1])

    try:
        yield report
    finally:
        clear_progress(stream)


def clear_progress(stream: Any, text: str = "") -> None:
    """Replace the progress line with `text`. Call this before writing anything else to the terminal."""
    if stream.isatty():
        stream.writelines([CLEAR + text])  # a command's `write` would escape it and end the line
        stream.flush()


def _amount(done: int, total: int) -> str:
    if total:
        return f"{done:,} of {total:,} ({100 * done // total} %)"
    return f"{done:,}" if done else ""
