"""A channel layer that tolerates Redis outages: websockets still open, and poll for changes instead."""

import asyncio
import logging
import uuid
from typing import Any

from channels_redis.pubsub import RedisPubSubChannelLayer
from redis import RedisError

TIMEOUT_SECONDS = 2.0
CONNECTION_ERRORS = (RedisError, OSError, TimeoutError)
_FALLBACK = "deaf."  # marks a channel that was named while Redis was away
log = logging.getLogger(__name__)


class HintLayer:
    """Wraps a Redis channel layer, and logs a socket's connection errors instead of raising them.

    Its messages only announce changes that consumers also poll for, so an outage delays updates by seconds.
    """

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        self._layer = RedisPubSubChannelLayer(*args, **kwargs)

    def __getattr__(self, name: str) -> Any:
        return getattr(self._layer, name)

    async def new_channel(self, prefix: str = "specific.") -> str:
        try:
            return await asyncio.wait_for(self._layer.new_channel(prefix), TIMEOUT_SECONDS)
        except CONNECTION_ERRORS as error:
            log.info("A socket opens without the broker: %s", error)
            return f"{prefix}{_FALLBACK}{uuid.uuid4().hex}"

    async def receive(self, channel: str) -> Any:
        while True:
            try:
                return await self._layer.receive(channel)
            except CONNECTION_ERRORS as error:
                log.info("A socket cannot listen: %s", error)
                await asyncio.sleep(TIMEOUT_SECONDS)

    async def group_add(self, group: str, channel: str) -> None:
        errors: tuple[type[Exception], ...] = CONNECTION_ERRORS
        if _FALLBACK in channel:
            errors += (RuntimeError,)  # the layer refuses this channel until `receive` has registered it
            await asyncio.sleep(0)  # lets a task that is about to receive do so
        try:
            await asyncio.wait_for(self._layer.group_add(group, channel), TIMEOUT_SECONDS)
        except errors as error:
            log.info("A socket cannot join %s: %s", group, error)

    async def group_discard(self, group: str, channel: str) -> None:
        try:
            await asyncio.wait_for(self._layer.group_discard(group, channel), TIMEOUT_SECONDS)
        except CONNECTION_ERRORS as error:
            log.info("A socket cannot leave %s: %s", group, error)
