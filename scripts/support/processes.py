"""Finds ports for the processes that a script starts, waits for them, and stops them on SIGTERM."""

import signal
import socket
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from itertools import pairwise

import psutil

PATIENCE_SECONDS = 600  # the largest imports take minutes
_CLEANUP_SECONDS = 30  # longer than `podium up` takes to stop


def wait_until(
    condition: Callable[[], object],
    interval: float = 0.05,
    *,
    patience: float = PATIENCE_SECONDS,
    describe: Callable[[], str] = lambda: "the server finishes",
) -> float:
    """Return the seconds that it took, or raise TimeoutError."""
    began = time.monotonic()
    while not condition():
        if time.monotonic() - began > patience:
            raise TimeoutError(f"Expected within {patience:g} s: {describe()}")
        time.sleep(interval)
    return time.monotonic() - began


def read_command_name(pid: int) -> str:
    """Return the command that a process of a checkout runs, such as `web`, or "" for another program.

    A fork has its parent's command line, and says its command in its name. Raises `psutil.Error`.
    """
    process = psutil.Process(pid)
    program, _, name = process.name().partition(" ")
    if program == "podium" and name:
        return name
    return next((name for word, name in pairwise(process.cmdline()) if word.endswith("manage.py")), "")


def find_free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return int(listener.getsockname()[1])


def is_listening(port: int) -> bool:
    with suppress(OSError), socket.create_connection(("127.0.0.1", port), 1):
        return True
    return False


@contextmanager
def stop_on_sigterm() -> Iterator[None]:
    """Pass SIGTERM on to this process's children, and exit through the `finally` blocks. Also a decorator."""
    previous = signal.signal(signal.SIGTERM, _stop_children)
    try:
        yield
    finally:
        signal.signal(signal.SIGTERM, previous)


def _stop_children(number: int, _frame: object) -> None:
    signal.signal(number, signal.SIG_IGN)  # `timeout` sends it twice
    for child in psutil.Process().children():
        with suppress(psutil.NoSuchProcess):
            child.terminate()
    signal.alarm(_CLEANUP_SECONDS)  # ends this process if a thread or an interrupted Playwright never returns
    sys.exit(128 + number)
