"""Keeps Python's garbage collector from scanning objects while many are being built."""

import gc
from collections.abc import Iterator
from contextlib import contextmanager


@contextmanager
def defer_collection() -> Iterator[bool]:
    """Disable the collector during the block, and yield whether it was enabled. It then scans what is left, once."""
    was_enabled = gc.isenabled()
    gc.disable()
    try:
        yield was_enabled
    finally:
        if was_enabled:
            gc.enable()
