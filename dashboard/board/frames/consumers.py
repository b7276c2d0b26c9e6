"""The WebSocket consumer that pushes frames to a page. `static/js/board/frames/frame-socket.js` is its other end."""

from collections.abc import Mapping
from contextlib import nullcontext
from time import monotonic
from typing import Any

import msgspec
from django.core.exceptions import SuspiciousOperation
from django.http import Http404, QueryDict

from dashboard.board.consumers import BAD_MESSAGE, LIVE_REST_SECONDS, ClusterConsumer
from dashboard.board.feed import Feed
from dashboard.board.frames.bases import find_base
from dashboard.board.frames.forms import parse_view
from dashboard.board.frames.presenters import Occasion
from dashboard.board.frames.schemas import View
from dashboard.board.frames.sharing import get_shared_frames
from dashboard.board.poller import Status
from dashboard.load import are_board_threads_busy
from scheduler.models import Cluster

_MESSAGE_LIMIT = 8_000  # characters, as for the query of a request
_REST_FACTOR = 2  # a cluster that changes by itself leaves other work two thirds of the time
_LONGEST_REST_SECONDS = 2.0  # the first frame of a large cluster is far slower than the next
_MAX_DROPPING_SECONDS = 10.0  # an endless run would otherwise stand still on a busy server
_PAST_REST_SECONDS = 1.0  # new events change only the timeline and the edits of a past frame


class _Ack(msgspec.Struct, tag="ack"):
    """A page's message that it has drawn the last frame or progress."""


class _Subscription(msgspec.Struct, tag="view"):
    """A page's message that says which view it shows."""

    id: int  # the server's messages repeat it as `view`
    query: str  # the view, for `parse_view`
    stamp: str = ""  # of the frame that the page already has


class FrameConsumer(ClusterConsumer):
    """Sends a `frame` whenever the stamp changes, and the `progress` of that frame's cycle.

    A frame has the changes against the one before it. A view's first frame has those against the `base` in its query,
    or is whole if that is unknown. The page acknowledges a message once it is drawn. Until then, each poll repeats its
    number in a `sent` message, by which the page finds that it was lost. An `absent` message says that the view's event
    is not in the log.
    """

    def __init__(self) -> None:
        super().__init__()
        self._view: View | None = None
        self._view_id = self._number = self._acknowledged_number = 0
        self._subscribed_at = self._edited_at = float("-inf")
        self._read_at = float("-inf")  # of the status from which the shown frame was built
        self._shown: Mapping[str, Any] = {}
        self._base_id = ""  # of the frame that the page had when it subscribed
        self._checked_stamp = ""  # of the last turn, whether or not that had a frame
        self._edited_seq = 0
        self._changes_by_itself = True  # as of the last turn

    async def receive(self, text_data: str | None = None, bytes_data: bytes | None = None) -> None:
        """Handle a page's acknowledgement or subscription, either of which allows the next message to be sent.

        Any other message closes the socket.
        """
        try:
            if text_data is None or len(text_data) > _MESSAGE_LIMIT:
                raise ValueError
            message = msgspec.json.decode(text_data, type=_Ack | _Subscription)
            if isinstance(message, _Subscription):
                self._subscribe(message)
        except ValueError, RecursionError, msgspec.DecodeError, Http404, SuspiciousOperation:
            await self.close(BAD_MESSAGE)
            return
        self._acknowledged_number = self._number
        if self.feed:
            self.feed.acknowledge()

    def _subscribe(self, message: _Subscription) -> None:
        """Switch to the view in the message, restart the numbering of messages, and queue an update for that view."""
        query = QueryDict(message.query)
        self._view, self._base_id = parse_view(query), query.get("base", "")
        self._view_id, self._number, self._shown = message.id, 0, {"stamp": message.stamp}
        self._shared = get_shared_frames(self.cluster_id)
        self._subscribed_at = self.changed_at = monotonic()  # the page's frame may be newer than the last poll
        if self.feed:
            self._shared.skip_earlier_writes(self.feed.newest)
            self.feed.news(0)

    async def news(self, message: dict[str, Any]) -> None:
        """Queue an update for the cluster's change, and remember the time and last event of an edit."""
        if message.get("is_edit"):
            self._edited_at, self._edited_seq = monotonic(), message["seq"]
        await super().news(message)

    async def progress(self, message: dict[str, Any]) -> None:
        """Queue a cycle's partial scores, but only if the page is the board at the latest event."""
        if self._view and self._view.page == "board" and not self._view.at:
            await super().progress(message)

    async def forecast(self, message: dict[str, Any]) -> None:
        """Tell the page how many steps a long forecast has simulated, if the page's frame may await it."""
        if self._view and self._shown.get("awaits_simulation", True):
            await self.send_json({**message, "view": self._view_id})

    async def remind(self) -> None:
        """Send a `sent` message with the last message's number, if the page has not acknowledged that."""
        if self._number > self._acknowledged_number:
            await self.send_json({"type": "sent", "view": self._view_id, "number": self._number})

    def _is_outdated(self, status: Status) -> bool:
        """Return whether the page has a view, and its stamp has changed since the last turn that checked it."""
        assert self.viewer is not None
        return self._view is not None and status.stamps[self.viewer] != self._checked_stamp

    def _find_written_seq(self, latest_seq: int) -> int:
        """Return the last event of the latest write by a user, or 0 if the page has no view or shows the past.

        That is `latest_seq`, or the last edit's during a run or in a mirror, whose own events come no slower if
        requests wait.
        """
        if self._view is None or self._view.at:
            return 0
        return self._edited_seq if self._changes_by_itself else latest_seq

    async def _read_turn_status(self, feed: Feed) -> Status:
        """Return the status for the next frame, and record whether the cluster changes by itself.

        The read queues for the same threads as the frame, so new writes wait for it as they do for the frame.
        """
        with self._shared.delay_writes(self._find_written_seq(feed.newest)) if self._view else nullcontext():
            status = await super()._read_turn_status(feed)
        self._changes_by_itself = _changes_by_itself(status.clusters[self.cluster_id])
        return status

    async def send_turn(self, feed: Feed, status: Status) -> None:
        """Send the pending frame or progress. If nothing is sent, tell the feed to await no acknowledgement."""
        if not await self._send_update(feed, status):
            feed.skip()

    async def _send_update(self, feed: Feed, status: Status) -> bool:
        """Send a frame if the feed has news, or else its pending progress. Return whether a message was sent.

        Nothing is sent without a view, or if `status` is older than the subscription.
        """
        if self._view is None or status.read_at <= self._subscribed_at:  # a subscription asks for another turn
            return False
        if feed.take_news():
            self.seen = status.heads[self.cluster_id]
            if status.read_at <= self.changed_at:  # some of the news came during the poll
                feed.repeat_news()
            return await self._send_frame(feed, status, self._view)
        progress = feed.take_progress()
        return progress is not None and await self._send_progress(feed, status, self._view, progress)

    async def _send_progress(self, feed: Feed, status: Status, view: View, progress: dict[str, Any]) -> bool:
        """Send a cycle's partial scores, and return whether a message was sent.

        If the page does not show that cycle yet, they go with its frame, because no notification announces a Pop. That
        frame is not sent if the stage explains a selected pending pod, if the view is of the past, or if the cycle is
        not the latest.
        """
        cycle = self._shown.get("cycle")
        if cycle and cycle["number"] == progress["cycle"] and "scores" in cycle["node_rows"]:
            await self._send_numbered({"type": "progress", "progress": progress})
            return True
        if self._shown.get("preview") or (cycle and cycle["pod"] == view.pod and cycle["outcome"] == "unschedulable"):
            return False  # the stage stays on the selected pod
        if view.at or status.clusters[self.cluster_id].cycle != progress["cycle"]:
            return False
        return await self._send_frame(feed, status, view, progress)

    async def _send_frame(self, feed: Feed, status: Status, view: View, progress: dict[str, Any] | None = None) -> bool:
        """Build the view's frame, send what differs from the last one, and return whether that was done.

        With `progress`, it is the frame of the cycle that is being scored. No frame is sent if the page has it already,
        if it is outdated once built, or if a busy server drops it. For an event that is not in the log, `absent` is
        sent, and the view is dropped. After a frame, the feed may be told to rest.
        """
        assert self.viewer is not None
        cluster, rights = status.clusters[self.cluster_id], status.rights[self.viewer]
        self._checked_stamp = status.stamps[self.viewer]
        if not progress and self._checked_stamp == self._shown["stamp"]:
            return False
        is_busy = are_board_threads_busy()
        if is_busy and (progress or self._is_amid_run(feed, cluster)):
            if not progress:
                feed.repeat_news()
                feed.rest(_LONGEST_REST_SECONDS)
            return False
        occasion = Occasion.SCORING if progress else Occasion.BUSY if is_busy else Occasion.USUAL
        written_seq = min(self._find_written_seq(cluster.seq), cluster.seq)  # an edit may be newer than the status
        frame, seconds = await self._shared.build(cluster, status.revision, view, rights, occasion, written_seq)
        if frame is None and view.at and view is self._view:
            self._view = None
            await self.send_json({"type": "absent"})
        if frame is None or view is not self._view:
            return False
        if progress and feed.newest > cluster.seq:  # the cycle has gone on, and this frame would delay its result
            return False
        base = self._shown if "id" in self._shown else find_base(cluster.pk, rights, self._base_id)
        changes = self._shared.diff(base, frame) if base else {"parts": frame}
        self._view, self._shown = view._replace(after=frame["cluster"]["seq"]), frame
        self._read_at = status.read_at
        if feed.requested_at < status.read_at:  # or else the run may have ended while the frame was built
            feed.rest(_choose_rest(cluster, view, seconds))
        await self._send_numbered({"type": "frame", **changes, "progress": progress})
        return True

    def _is_amid_run(self, feed: Feed, cluster: Cluster) -> bool:
        """Return whether the page lacks only further steps of a run that it shows, so a busy server may drop a frame.

        That ends `_MAX_DROPPING_SECONDS` after the last frame was read.
        """
        is_running = cluster.wanted == self._shown.get("cluster", {}).get("wanted") == Cluster.Wanted.RUNNING
        is_informed = max(feed.requested_at, self._edited_at) < self._read_at
        return is_running and is_informed and monotonic() - self._read_at < _MAX_DROPPING_SECONDS

    async def _send_numbered(self, message: dict[str, Any]) -> None:
        """Send a message as JSON, with the view's ID and the next message number."""
        self._number += 1
        await self.send(msgspec.json.encode(message | {"view": self._view_id, "number": self._number}).decode())


def _changes_by_itself(cluster: Cluster) -> bool:
    """Return whether the cluster gets events without a user's action: it is running, or is a mirror."""
    return cluster.wanted == Cluster.Wanted.RUNNING or hasattr(cluster, "mirror")


def _choose_rest(cluster: Cluster, view: View, build_seconds: float) -> float:
    """Return the seconds to wait before the next frame, or 0 unless the cluster changes by itself.

    The wait grows with `build_seconds`, up to a limit. A view of the past and a live run each have a minimum.
    """
    if not _changes_by_itself(cluster):
        return 0
    rest = min(_LONGEST_REST_SECONDS, _REST_FACTOR * build_seconds)
    if view.at:
        return max(rest, _PAST_REST_SECONDS)
    return max(rest, LIVE_REST_SECONDS) if cluster.is_running_live else rest
