"""Sends to Channels groups from synchronous code, on one event loop for the whole process.

A Redis layer has a connection for each loop, and `async_to_sync` would start a loop for each message.
"""

import asyncio
import atexit
import os
import selectors
import threading
from typing import Any

import redis
from asgiref.sync import async_to_sync
from channels.layers import InMemoryChannelLayer, get_channel_layer

from scheduler.execution.redis import SOCKET_SECONDS, share_pause


class _Sender:
    def __init__(self, layer: Any) -> None:
        self.layer = layer
        # A forked child would share an epoll object, and could remove this process's socket from it.
        self._loop = asyncio.SelectorEventLoop(selectors.PollSelector())
        self._thread = threading.Thread(target=self._run_loop, name="notifications", daemon=True)
        self._thread.start()

    def _run_loop(self) -> None:
        with asyncio.Runner(loop_factory=lambda: self._loop):  # the layer disconnects when its loop is closed
            self._loop.run_forever()

    def send_message(self, group: str, message: dict[str, Any]) -> None:
        sending = asyncio.run_coroutine_threadsafe(self._send_with_retry(group, message), self._loop)
        try:
            sending.result(SOCKET_SECONDS)
        finally:
            sending.cancel()

    async def _send_with_retry(self, group: str, message: dict[str, Any]) -> None:
        try:
            await self.layer.group_send(group, message)
        except redis.ConnectionError:  # a restart of Redis may show only when the old connection is used
            await self.layer.group_send(group, message)

    def stop_loop(self) -> None:
        self._loop.call_soon_threadsafe(self._loop.stop)
        self._thread.join(SOCKET_SECONDS)


_sender: _Sender | None = None
_lock = threading.Lock()


def send_to_group(group: str, message: dict[str, Any]) -> None:
    """Send a message. Raises the layer's error, `TimeoutError` after `SOCKET_SECONDS`, or that of Redis's pause."""
    layer = get_channel_layer()
    if isinstance(layer, InMemoryChannelLayer):  # its queues belong to the consumers' loop
        async_to_sync(layer.group_send)(group, message)
    elif layer is not None:
        with share_pause():
            _get_sender(layer).send_message(group, message)


def _get_sender(layer: Any) -> _Sender:
    global _sender
    with _lock:
        if _sender is None or _sender.layer is not layer:
            _stop_sender()
            _sender = _Sender(layer)
        return _sender


def _stop_sender() -> None:
    global _sender
    sender, _sender = _sender, None
    if sender is not None:
        sender.stop_loop()


def _forget_sender() -> None:
    """A forked child has neither the loop's thread nor one that held the lock."""
    global _sender, _lock
    _sender, _lock = None, threading.Lock()


atexit.register(_stop_sender)
os.register_at_fork(after_in_child=_forget_sender)
