"""Keeps the frames that pages have got, so that the next ones can be sent as changes."""

from collections.abc import Mapping
from hashlib import sha256
from typing import Any, NamedTuple

import msgspec

from dashboard.board.frames.changes import diff_frames
from dashboard.board.frames.schemas import Frame, Rights
from scheduler.store.cache import LRUCache
from scheduler.store.visibility import reveal_values

_PLACES = 16  # each for 32 small frames, or a megabyte of larger ones, or one that is larger still
_BYTES_PER_OBJECT = 320
_ID_LENGTH = 20


class _Kept(NamedTuple):
    frame: Frame
    size: int  # bytes of JSON


_frames: LRUCache[tuple[int, Rights, str], _Kept] = LRUCache(_PLACES, lambda kept: kept.size // _BYTES_PER_OBJECT)


def keep_frame(frame: Frame, rights: Rights) -> Frame:
    """Return the frame with an `id`, and keep it as a base for users with these rights.

    The `id` is a hash of the content, so it names the same frame in every process.
    """
    encoded = msgspec.json.encode(frame)
    kept: Frame = {**frame, "id": sha256(encoded).hexdigest()[:_ID_LENGTH]}
    with reveal_values():  # the rights tell users apart, also on a socket, which is no request
        _frames.put((frame["cluster_id"], rights, kept["id"]), _Kept(kept, len(encoded)))
    return kept


def find_base(cluster_id: int, rights: Rights, frame_id: str) -> Frame | None:
    """Return the frame with this `id`, or None unless this process has kept it for that cluster and those rights."""
    with reveal_values():
        kept = _frames.get((cluster_id, rights, frame_id))
    return kept.frame if kept else None


def shorten_frame(frame: Frame, rights: Rights, base_id: str) -> Mapping[str, Any]:
    """Keep the frame, and return its changes against the frame `base_id` or, if that is unknown, the whole `frame`."""
    base = find_base(frame["cluster_id"], rights, base_id)
    kept = keep_frame(frame, rights)
    return diff_frames(base, kept) if base else {"frame": kept}
