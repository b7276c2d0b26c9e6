"""Bounds the garbage that a long run of the tests keeps.

Python does not get round to the oldest generation here: a what-if command and several tests call `gc.freeze`, which
hides the garbage that exists by then, and resets the counts that lead to a full collection.
"""

import gc
import sys

import pytest

_MAX_NEW_BLOCKS = 4_000_000  # about 400 MB; a full collection takes two seconds, so a short run should have none


class FullCollections:
    """A plugin for pytest that collects all garbage between two files of tests, if the process has grown."""

    def __init__(self):
        self.blocks = 0

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_protocol(self, item, nextitem):
        self.blocks = self.blocks or sys.getallocatedblocks()
        result = yield
        is_between_files = nextitem is not None and nextitem.path != item.path  # counting takes a millisecond
        if is_between_files and sys.getallocatedblocks() > self.blocks + _MAX_NEW_BLOCKS:
            gc.unfreeze()
            gc.collect()
            gc.freeze()
            self.blocks = sys.getallocatedblocks()
        return result
