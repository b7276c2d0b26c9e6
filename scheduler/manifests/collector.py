"""Keeps Python's garbage collector from scanning a cluster again and again while it is being read."""

import gc
from collections.abc import Iterator
from contextlib import contextmanager


@contextmanager
def pause_collector() -> Iterator[None]:
    """Disable garbage collection during the block. It takes up to a third of an import's time, and frees nothing."""
    enabled = gc.isenabled()
    gc.disable()
    try:
        yield
    finally:
        if enabled:
            gc.freeze()  # together, these move the new objects to the oldest generation without scanning them
            gc.unfreeze()
            gc.enable()
