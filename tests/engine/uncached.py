"""Turns off the engine's cache of answers."""

from collections.abc import Iterator
from contextlib import contextmanager

import pytest

from scheduler.engine.cluster.columns import Columns


@contextmanager
def nothing_kept() -> Iterator[None]:
    begin = Columns._start_logs
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Columns, "_start_logs", lambda self, keep: begin(self, False))
        yield
