"""Why Pending pods were last rejected, read incrementally from the event log."""

from collections.abc import Iterable
from dataclasses import dataclass
from datetime import datetime
from functools import partial
from typing import Any, NamedTuple

import msgspec

from scheduler import store
from scheduler.engine.explain.pending.text import sort_rejections, summarize_rejections
from scheduler.engine.objects import Pod
from scheduler.engine.runtime.diagnosis import Refusal
from scheduler.selectors.cache import LRUCache

EVENT_CACHE_SIZE = 16  # clusters × kinds
READ_ON = 1_000  # events: over a longer way, asking for each pod is as cheap
MOST = 5_000  # pods that are remembered

Newest = dict[str, store.Logged | None]

KEPT = 2_000


@dataclass(slots=True)
class Rejection:
    """The refusals of a pod's newest cycle, the decisive first, and of how many nodes they are.

    A board that is watched asks for the same ones in every picture: made once a cycle, worded once a pod.
    """

    refusals: list[Refusal]
    nodes: int
    _worded: tuple[Pod, str] | None = None

    def ordered(self, plugins: list[str]) -> list[str]:
        """The plugins in the order of their first refusal; those that refused no node come last, in their own order."""
        told = list(dict.fromkeys(one.plugin for one in self.refusals))
        return sorted(plugins, key=lambda plugin: told.index(plugin) if plugin in told else len(told))

    def words(self, pod: Pod) -> str:
        """`Insufficient cpu on all 5 nodes (requests 64 CPU)`; "" where no node was looked at."""
        worded = self._worded
        if worded is None or worded[0] is not pod:
            worded = self._worded = pod, summarize_rejections(self.refusals, self.nodes, pod)
        return worded[1]


_kept: LRUCache[tuple[int, datetime, int], Rejection] = LRUCache(KEPT)


def get_last_rejections(cluster_id: int, keys: Iterable[str], up_to: int) -> dict[str, Rejection]:
    """The refusals of each pod's newest cycle up to that event, by `namespace/name`; none: left out."""
    ended = get_latest_events(cluster_id, "CycleFinished", keys, up_to)
    if not ended:
        return {}
    identity = store.identity_of(cluster_id)[0]
    return {
        key: _kept.of((*identity, told.seq), partial(read_rejection, told.payload["decision"]))
        for key, told in ended.items()
    }


def read_rejection(decision: dict[str, Any]) -> Rejection:
    """`decision`: as the log stores it."""
    refusals = msgspec.convert(decision.get("refusals", ()), list[Refusal])
    return Rejection(sort_rejections(refusals), msgspec.convert(decision.get("node_count", 0), int))


class Known(NamedTuple):
    """What was found up to `seq`, by `namespace/name`; None: no such event."""

    seq: int
    newest: Newest


_known: LRUCache[tuple[int, datetime, str], Known] = LRUCache(EVENT_CACHE_SIZE)


def get_latest_events(cluster_id: int, kind: str, pods: Iterable[str], up_to: int) -> dict[str, store.Logged]:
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
