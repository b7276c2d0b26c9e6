"""The Redis client of this process, its pause after a failure, and the exceptions that mean that it is unavailable."""

import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from contextvars import ContextVar
from functools import cache
from threading import Thread
from typing import Any, cast

import redis
from django.conf import settings
from redis.client import Pipeline

# What means "no broker" here. A ResponseError (read-only, out of memory, loading) says that it cannot work now.
Unavailable = (redis.ConnectionError, redis.TimeoutError, redis.ResponseError, OSError)

CONNECT_SECONDS = 2
# Blocking calls wait at most BLOCK_SECONDS, so a server that hangs shows as a timeout and never holds a step for ever.
BLOCK_SECONDS = 1
SOCKET_SECONDS = 3
PAUSE_SECONDS = 1.0  # between attempts after a failure; shorter than a heartbeat, so that a restart is soon noticed
_SLOW_FAILURE_SECONDS = 1.0  # a refusal takes a round trip; a failure this slow has waited, as for a name server
_PROBE_CHANNEL = "podium:probe"
_ignores_pause = ContextVar("ignores_pause", default=False)


def _has_waited(error: Exception, began: float) -> bool:
    causes = error, error.__cause__  # Kombu wraps the errors of redis-py
    is_timeout = any(isinstance(cause, redis.TimeoutError | TimeoutError) for cause in causes)
    return is_timeout or time.monotonic() - began > _SLOW_FAILURE_SECONDS


class _Pause:
    """Makes every use of Redis fail at once after one has failed.

    After a refusal, it lasts `PAUSE_SECONDS`. After a wait, it lasts until a thread finds that Redis no longer hangs,
    so that no caller waits again. A forked child lacks that thread, and finds out for itself.
    """

    def __init__(self, probe: Callable[[], object]) -> None:
        self._probe = probe
        self._refused_until = 0.0
        self._prober: Thread | None = None

    def is_hanging(self) -> bool:
        return self._prober is not None and self._prober.is_alive()

    @contextmanager
    def guard_call(self) -> Iterator[None]:
        began = time.monotonic()
        if (began < self._refused_until or self.is_hanging()) and not _ignores_pause.get():
            raise redis.ConnectionError("Redis has just failed")
        try:
            yield
        except Exception as error:
            if _has_waited(error, began):
                self.start_probing()
            elif isinstance(error, redis.ConnectionError):
                self._refused_until = time.monotonic() + PAUSE_SECONDS
            raise

    def start_probing(self) -> None:
        if not self.is_hanging():
            self._prober = Thread(target=self._await_answer, name="redis-probe", daemon=True)
            self._prober.start()

    def _await_answer(self) -> None:
        _ignores_pause.set(True)
        while True:
            time.sleep(PAUSE_SECONDS)
            began = time.monotonic()
            try:
                self._probe()
                return
            except (redis.RedisError, OSError) as error:
                if not _has_waited(error, began):
                    return


class _Pipeline(Pipeline):
    pause: _Pause

    def execute(self, raise_on_error: bool = True) -> list[Any]:
        with self.pause.guard_call():
            return super().execute(raise_on_error)


class _Client(redis.Redis):
    """A client whose commands and pipelines share one pause."""

    def __init__(self, connection_pool: redis.ConnectionPool) -> None:
        super().__init__(connection_pool=connection_pool)
        self.pause = _Pause(lambda: self.publish(_PROBE_CHANNEL, ""))  # in a failover, Redis still answers PING

    def execute_command(self, *args: Any, **options: Any) -> Any:
        with self.pause.guard_call():
            return super().execute_command(*args, **options)  # type: ignore[no-untyped-call]

    def pipeline(self, transaction: bool = True, shard_hint: Any = None) -> Pipeline:
        pipeline = _Pipeline(self.connection_pool, self.response_callbacks, transaction, shard_hint)
        pipeline.pause = self.pause
        return pipeline


@cache
def client(url: str = "") -> _Client:
    """Return the process's shared Redis client. redis-py reconnects by itself after a fork."""
    pool = redis.ConnectionPool.from_url(
        url or settings.REDIS_URL,
        socket_timeout=SOCKET_SECONDS,
        socket_connect_timeout=CONNECT_SECONDS,
        retry=None,
    )
    return cast(_Client, _Client.from_pool(pool))


def share_pause() -> AbstractContextManager[None]:
    """Give a block that reaches Redis in another way the client's pause: raise during it, and begin it on a failure."""
    return client().pause.guard_call()


def try_command(command: Callable[[], Any], *, is_needed: bool = False) -> Any:
    """Return the answer of Redis, or None if it fails or, unless the command `is_needed`, has just failed."""
    token = _ignores_pause.set(is_needed)
    try:
        return command()
    except Unavailable:
        return None
    finally:
        _ignores_pause.reset(token)
