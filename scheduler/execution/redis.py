"""The Redis client of this process, and the exceptions that mean that Redis is unavailable."""

import time
from collections.abc import Callable
from functools import cache
from typing import Any

import redis
from django.conf import settings

# What means "no broker" here. A ResponseError (read-only, out of memory, loading) says that it cannot work now.
Unavailable = (redis.ConnectionError, redis.TimeoutError, redis.ResponseError, OSError)

CONNECT_SECONDS = 2
# Blocking calls wait at most BLOCK_SECONDS, so a server that hangs shows as a timeout and never holds a step for ever.
BLOCK_SECONDS = 1
SOCKET_SECONDS = 3
PAUSE_SECONDS = 5.0  # after a failure: a broker that hangs must not slow a run or a writer down
_silent_until = 0.0


@cache
def client(url: str = "") -> redis.Redis:
    """Return the process's shared Redis client. redis-py reconnects by itself after a fork."""
    return redis.Redis.from_url(
        url or settings.REDIS_URL,
        socket_timeout=SOCKET_SECONDS,
        socket_connect_timeout=CONNECT_SECONDS,
        retry=None,
    )


def is_reachable() -> bool:
    try:
        return bool(client().ping())
    except Unavailable:
        return False


def try_command(command: Callable[[], Any], *, is_needed: bool = False) -> Any:
    """Return the answer of Redis, or None if it fails or, unless the command `is_needed`, has just failed."""
    global _silent_until
    if time.monotonic() < _silent_until and not is_needed:
        return None
    try:
        return command()
    except Unavailable:
        _silent_until = time.monotonic() + PAUSE_SECONDS
        return None
