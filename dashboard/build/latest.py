"""The newest event of a kind about each of some pods, read on from what an earlier picture of the cluster needed.

A board that is being watched asks for the same hundreds of pods several times a second, and their history grows.
"""

from collections.abc import Iterable
from datetime import datetime
from typing import NamedTuple

from dashboard.build.kept import Kept
from scheduler import store

KEPT = 16  # clusters × kinds
READ_ON = 1_000  # events: over a longer way, asking for each pod is as cheap
MOST = 5_000  # pods that are remembered

Newest = dict[str, store.Logged | None]


class Known(NamedTuple):
    """What was found up to `seq`, by `namespace/name`; None: no such event."""

    seq: int
    newest: Newest


_known: Kept[tuple[int, datetime, str], Known] = Kept(KEPT)


def latest(cluster_id: int, kind: str, pods: Iterable[str], up_to: int) -> dict[str, store.Logged]:
    """The newest event of that kind that counts at `up_to`, by `namespace/name` of `pods`. None: left out.

    Raises Cluster.DoesNotExist.
    """
    wanted = list(pods)
    if not wanted:
        return {}
    key = (*store.identity_of(cluster_id)[0], kind)
    known = _known.get(key)
    newest = _read_on(cluster_id, kind, known, up_to) if known and _leads(cluster_id, known.seq, up_to) else {}
    newest |= _asked(cluster_id, kind, [pod for pod in wanted if pod not in newest], up_to)
    if known is None or known.seq <= up_to:
        _known.put(key, Known(up_to, newest if len(newest) <= MOST else {pod: newest[pod] for pod in wanted}))
    return {pod: told for pod in wanted if (told := newest[pod])}


def _leads(cluster_id: int, after: int, up_to: int) -> bool:
    """Whether what counted at `after` counts at `up_to` too, not far on."""
    return after <= up_to <= after + READ_ON and not store.last_reset(cluster_id, after, up_to)


def _read_on(cluster_id: int, kind: str, known: Known, up_to: int) -> Newest:
    newest = dict(known.newest)
    for row in reversed(store.newest_of_kind(cluster_id, kind, known.seq, up_to, READ_ON)):
        if row.payload["pod"] in newest:
            newest[row.payload["pod"]] = row
    return newest


def _asked(cluster_id: int, kind: str, pods: list[str], up_to: int) -> Newest:
    if not pods:
        return {}
    newest: Newest = dict.fromkeys(pods)
    for row in store.newest_about(cluster_id, kind, [f"Pod/{pod}" for pod in pods], up_to):
        newest[row.payload["pod"]] = row
    return newest
