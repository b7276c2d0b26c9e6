"""Keeps Python's garbage collector from scanning a cluster again and again while it is being read."""

import gc
from collections.abc import Iterator
from contextlib import contextmanager

from config.collector import defer_collection


@contextmanager
def pause_collector() -> Iterator[None]:
    """Disable garbage collection during the block. It takes up to a third of an import's time, and frees nothing."""
    with defer_collection() as was_enabled:
        yield
        if was_enabled:
            gc.freeze()  # together, these move the new objects to the oldest generation without scanning them
            gc.unfreeze()
