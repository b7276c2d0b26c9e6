"""Waits for a Redis server that a script or a test has started."""

import time

from scheduler.management.embedded import probe_redis


def wait_for_redis(url: str, seconds: float) -> str:
    """Wait up to `seconds` for Redis to respond. Return "" on success, or else the last error message."""
    deadline = time.monotonic() + seconds
    while True:
        if not (error := probe_redis(url)) or time.monotonic() > deadline:
            return error
        time.sleep(0.01)
