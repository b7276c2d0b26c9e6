"""Tells endless responses that the web server is stopping, so that they end before it cancels them."""

import asyncio
from weakref import WeakSet

_waiting: WeakSet[asyncio.Future[None]] = WeakSet()


def expect_shutdown() -> asyncio.Future[None]:
    """Return a future that is done once the server begins to stop."""
    future = asyncio.get_running_loop().create_future()
    _waiting.add(future)
    return future


def announce_shutdown() -> None:
    """Call this in the server's event loop."""
    while _waiting:
        _waiting.pop().set_result(None)
