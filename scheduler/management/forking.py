"""Runs a function in a fork of this process, which has nothing left to import."""

import os
import signal
import subprocess
import sys
from collections.abc import Callable
from multiprocessing.context import ForkProcess
from pathlib import Path

from django.db import connections

CAN_FORK = sys.platform == "linux"  # the system libraries of macOS, which SQLite and name lookups use, crash in a fork


class Fork(ForkProcess):
    """A started process in its own session, with the part of `subprocess.Popen` that a supervisor needs.

    Its command line is its parent's, so `top` and `ps -e` show it as `podium NAME`. It keeps the parent's open files.
    """

    pid: int

    def __init__(self, name: str, function: Callable[[], None], prepare: Callable[[], None]) -> None:
        super().__init__(name=name)
        self._function, self._prepare = function, prepare
        reader, self._writer = os.pipe()
        self.stdout = os.fdopen(reader, errors="replace")
        connections.close_all()  # two processes cannot share one
        self.start()
        os.close(self._writer)

    def run(self) -> None:
        for number in (signal.SIGTERM, signal.SIGHUP):
            signal.signal(number, signal.SIG_DFL)
        signal.signal(signal.SIGINT, signal.default_int_handler)
        os.setsid()
        self._prepare()
        Path("/proc/self/comm").write_text(f"podium {self.name}")
        for source, target in ((sys.stdin.fileno(), 0), (self._writer, 1), (self._writer, 2)):
            os.dup2(source, target)  # multiprocessing has opened the null device as `sys.stdin`
        # A thread of the parent may have held the lock of the old stream.
        sys.stdout = os.fdopen(1, "w", buffering=1, errors="backslashreplace", closefd=False)
        self._function()

    @property
    def returncode(self) -> int | None:
        return self.exitcode

    def poll(self) -> int | None:
        return self.exitcode

    def wait(self, timeout: float | None = None) -> None:
        """Wait for the process to end. Raises `subprocess.TimeoutExpired`."""
        self.join(timeout)
        if timeout is not None and self.exitcode is None:
            raise subprocess.TimeoutExpired(self.name, timeout)
