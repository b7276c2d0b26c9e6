"""Sends and receives the Celery messages of scoring tasks, which are many and take less time than Celery's defaults.

`Task.apply_async` resolves options and makes a round trip for each message, so `publish_tasks` writes them directly.

A worker copies each message that it holds to Redis and deletes the copy afterwards, so that it can be delivered again
an hour after the worker was lost. The coordinator replaces a lost scoring task within seconds, so the transport that
`register_transport` installs holds those messages in memory only.
"""

# Kombu has no type annotations.
# mypy: disable-error-code="no-untyped-call"

import secrets
from collections.abc import Sequence
from typing import Any

import msgspec
from django.conf import settings
from kombu.message import Message
from kombu.transport import TRANSPORT_ALIASES, redis, virtual

from scheduler.execution.redis import client
from scheduler.execution.tasks import SCORING_TASKS


def publish_tasks(calls: Sequence[tuple[str, tuple[Any, ...]]]) -> None:
    """Queue one Celery message for each task name and its arguments, all in one round trip. Raises `Unavailable`."""
    queue, prefix = settings.CELERY_TASK_DEFAULT_QUEUE, secrets.token_hex(12)
    if messages := [_encode_message(queue, f"{prefix}-{at}", *call) for at, call in enumerate(calls)]:
        client().lpush(queue, *messages)


def _encode_message(queue: str, task_id: str, task: str, args: tuple[Any, ...]) -> bytes:
    """Return a message in version 2 of Celery's protocol, in the envelope in which Kombu stores it in Redis."""
    return msgspec.json.encode(
        {
            "body": msgspec.json.encode((args, {}, None)),  # msgspec writes bytes as Base64
            "content-type": "application/json",
            "content-encoding": "utf-8",
            "headers": {"lang": "py", "task": task, "id": task_id, "argsrepr": repr(args), "kwargsrepr": "{}"},
            "properties": {
                "body_encoding": "base64",
                "correlation_id": task_id,
                "delivery_tag": task_id,
                "delivery_info": {"exchange": "", "routing_key": queue},
            },
        }
    )


class _QoS(redis.QoS):
    """Tracks the messages that are not acknowledged yet. A scoring message is copied to Redis only to be requeued."""

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self._in_memory: dict[str, Message] = {}

    def append(self, message: Message, delivery_tag: str) -> None:
        if message.headers.get("task") in SCORING_TASKS:
            self._in_memory[delivery_tag] = message
            virtual.QoS.append(self, message, delivery_tag)
        else:
            super().append(message, delivery_tag)

    def ack(self, delivery_tag: str) -> None:
        if self._in_memory.pop(delivery_tag, None) is None:
            super().ack(delivery_tag)
        else:
            virtual.QoS.ack(self, delivery_tag)

    def reject(self, delivery_tag: str, requeue: bool = False) -> None:
        self._store(delivery_tag)
        super().reject(delivery_tag, requeue)

    def restore_unacked(self, client: Any = None) -> None:
        for delivery_tag in list(self._in_memory):
            self._store(delivery_tag)
        super().restore_unacked(client)

    def _store(self, delivery_tag: str) -> None:
        if (message := self._in_memory.pop(delivery_tag, None)) is not None:
            super().append(message, delivery_tag)


class _Channel(redis.Channel):
    QoS = _QoS


class _Transport(redis.Transport):
    Channel = _Channel


def register_transport() -> None:
    """Make this process use the adapted transport. Call it before the first connection to the broker."""
    # Celery's `broker_transport` setting has no effect on the URL of a Unix socket.
    TRANSPORT_ALIASES.update(dict.fromkeys(("redis", "rediss"), f"{__name__}:{_Transport.__name__}"))
