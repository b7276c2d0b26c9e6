"""Builds each pushed frame once for all the WebSockets of a process that may see the same."""

import asyncio
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, contextmanager
from copy import copy
from time import monotonic
from typing import Any, NamedTuple
from weakref import WeakValueDictionary

from dashboard.board.frames.bases import keep_frame
from dashboard.board.frames.changes import diff_frames
from dashboard.board.frames.presenters import FramePresenter, Occasion
from dashboard.board.frames.schemas import Frame, Rights, View, build_stamp
from dashboard.board.poller import read_on_thread
from dashboard.load import count_frame_of_write, count_request
from scheduler import store
from scheduler.engine.cycle.phases import PHASES
from scheduler.models import Cluster
from scheduler.selectors.clock import sync_clock
from scheduler.selectors.cycles import cycle_record

_SCORED_PHASES = PHASES[PHASES.index("Map") :]
_MAX_KEPT = 16  # frames of one revision; viewers of one cluster have few different views


class _Built(NamedTuple):
    frame: Frame | None  # None if `_present` had none
    seconds: float  # that it took to build


class _SharedFrames:
    """The frames of one cluster's latest revision. They are built in turn, so one cluster takes one thread."""

    def __init__(self, cluster_id: int) -> None:
        self._cluster_id = cluster_id
        self._shown_seq = 0  # the last event of the latest write that has had a frame
        self._delays: dict[ExitStack, int] = {}  # the open delays of new writes, each with its `written_seq`
        self._revision = ""
        self._frames: dict[tuple[View, Rights, Occasion], asyncio.Task[_Built]] = {}
        self._changes: dict[tuple[str, str], dict[str, Any]] = {}  # by the IDs of the base and the frame
        self._turn = asyncio.Lock()

    def skip_earlier_writes(self, seq: int) -> None:
        """Count the writes up to event `seq` as shown, unless an earlier subscription or frame has set that mark.

        New writes then do not wait for the frames of writes that were made before anyone watched.
        """
        self._shown_seq = self._shown_seq or seq

    @contextmanager
    def delay_writes(self, written_seq: int) -> Iterator[None]:
        """Make new writes wait until the context ends, or a frame has shown the write that ends at `written_seq`.

        So a write counts once, however many views its readers ask for.
        """
        with ExitStack() as delay:
            if written_seq > self._shown_seq:
                delay.enter_context(count_frame_of_write(self._cluster_id))
                self._delays[delay] = written_seq
                delay.callback(self._delays.pop, delay)
            yield

    def _mark_shown(self, written_seq: int) -> None:
        """Record that the writes up to `written_seq` have had a frame, and end every delay for them."""
        self._shown_seq = max(self._shown_seq, written_seq)
        for delay, seq in list(self._delays.items()):
            if seq <= self._shown_seq:
                delay.close()

    async def build(
        self, cluster: Cluster, revision: str, view: View, rights: Rights, occasion: Occasion, written_seq: int = 0
    ) -> _Built:
        """Return a view's frame and its build time. It is built once for all who ask for the same in a `revision`.

        `written_seq` is the last event of the write that it is to show, if any.
        """
        if revision != self._revision or len(self._frames) > _MAX_KEPT:
            self._revision, self._frames, self._changes = revision, {}, {}
        frames, key = self._frames, (view, rights, occasion)
        if key not in frames:
            presenter = FramePresenter(copy(cluster), *key)
            stamp = build_stamp(revision, rights)
            frames[key] = asyncio.create_task(self._build_in_turn(presenter, stamp, written_seq))
        try:
            return await asyncio.shield(frames[key])
        except Exception:
            frames.pop(key, None)
            raise

    def diff(self, base: Mapping[str, Any], frame: Frame) -> dict[str, Any]:
        """Return the result of `diff_frames`, which is computed once for all who have the same base."""
        key = base["id"], frame["id"]
        if len(self._changes) > _MAX_KEPT:
            self._changes = {}
        if key not in self._changes:
            self._changes[key] = diff_frames(base, frame)
        return self._changes[key]

    async def _build_in_turn(self, presenter: FramePresenter, stamp: str, written_seq: int) -> _Built:
        """Build a frame on a thread, after the cluster's earlier frames, and mark the write `written_seq` as shown."""
        async with self._turn:
            began = monotonic()
            with count_request(), self.delay_writes(written_seq):
                try:
                    return _Built(await read_on_thread(_present, presenter, stamp), monotonic() - began)
                finally:
                    self._mark_shown(written_seq)


_by_cluster: WeakValueDictionary[tuple[object, int], _SharedFrames] = WeakValueDictionary()


def get_shared_frames(cluster_id: int) -> _SharedFrames:
    """Return the cluster's shared frames in the running event loop. They are kept only while a caller holds them."""
    return _by_cluster.setdefault((asyncio.get_running_loop(), cluster_id), _SharedFrames(cluster_id))


def _present(presenter: FramePresenter, stamp: str) -> Frame | None:
    """Build and keep the presenter's frame, or return None if the log lacks the view's event.

    A frame for scoring is also None unless the latest cycle is open and has not reached Map.
    """
    cluster, at = sync_clock(presenter.cluster), presenter.view.at
    if at and not store.pruned_seq(cluster.pk) <= at <= cluster.seq:
        return None
    if presenter.occasion is Occasion.SCORING:
        record = cycle_record(cluster.pk, cluster.cycle, cluster.seq)
        if record is None or record.decision is not None or record.phase in _SCORED_PHASES:
            return None
    return keep_frame(presenter.present(stamp), presenter.rights)
