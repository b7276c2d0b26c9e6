"""The WebSocket that sends changes of `state.json`."""

import asyncio
import json

from dashboard.board.consumers import BAD_MESSAGE, LIVE_REST_SECONDS, ClusterConsumer
from dashboard.board.feed import Feed
from dashboard.board.poller import Status, read_on_thread
from dashboard.compat.delta import encode_update, load_unscored_view

MESSAGE_LIMIT = 1_000  # bytes; a browser only ever sends acknowledgements


async def build_news(status: Status, /, cluster_id: int, from_seq: int, seq: int, with_marks: bool = True) -> str:
    key = (cluster_id, from_seq, seq, with_marks)
    if key not in status.messages:
        status.messages[key] = asyncio.create_task(read_on_thread(encode_update, *key))
    return await asyncio.shield(status.messages[key])


class BoardConsumer(ClusterConsumer):
    """Sends `hello`, `news` (changes to `state.json`) and `progress` messages, for a user's own programs.

    The client replies with `{"type": "ack"}`, adding `seq` after it has fetched the state over HTTP.
    `?marks=0` leaves out the timeline's marks.
    """

    _introduced = 0  # the cycle whose view has gone out with a progress message since the last news

    async def receive(self, text_data: str | None = None, bytes_data: bytes | None = None) -> None:
        try:
            if text_data is None or len(text_data) > MESSAGE_LIMIT:
                raise ValueError
            message = json.loads(text_data)
            if message["type"] != "ack" or not isinstance(message.get("seq"), int | None):
                raise ValueError
        except (ValueError, LookupError, TypeError, RecursionError):
            await self.close(BAD_MESSAGE)
            return
        if self.feed:
            self.feed.acknowledge(message.get("seq"))

    async def send_turn(self, feed: Feed, status: Status) -> None:
        if span := feed.take_news():
            self._introduced, self.seen = 0, status.heads[self.cluster_id]
            feed.rest(LIVE_REST_SECONDS if self.cluster_id in status.live else 0)
            with_marks = self.scope.get("query_string") != b"marks=0"
            await self.send(await build_news(status, self.cluster_id, *span, with_marks))
        elif progress := feed.take_progress():
            if progress["cycle"] != self._introduced:
                self._introduced = progress["cycle"]
                if view := await read_on_thread(load_unscored_view, self.cluster_id, self._introduced):
                    progress = {**progress, "view": view}
            await self.send_json(progress)
        else:
            feed.skip()
