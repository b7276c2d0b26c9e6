"""Gives a stored cluster's pod owners their styles in an order that its log fixes, so that all processes agree."""

from collections import Counter
from dataclasses import dataclass, replace
from itertools import takewhile
from typing import cast

from dashboard.common.colours import STYLE_COUNT, OwnerStyles, get_owner_key, rank_owners
from dashboard.uniteddeployments.presenters.colours import find_subset_styles
from scheduler import store
from scheduler.engine.objects import Pod, decode
from scheduler.engine.state.state import SimulationState
from scheduler.store.cache import LRUCache

_MAX_PODS = 1_000  # of a log's first pods, whose owners are read


@dataclass(frozen=True, slots=True)
class _Arrivals:
    """The owners of the `pods` that were added up to event `seq`, each with the event that brought it."""

    seq: int
    pods: int
    owners: dict[str, int]

    @property
    def is_complete(self) -> bool:
        return self.pods >= _MAX_PODS or len(self.owners) >= STYLE_COUNT


_arrivals: LRUCache[tuple[store.Identity, int], _Arrivals] = LRUCache(32)
_styles: LRUCache[tuple[store.Identity, int, int], OwnerStyles] = LRUCache(8)


def load_owner_styles(cluster_id: int, state: SimulationState) -> OwnerStyles:
    """Return the styles that all pages give to the pod owners in a state of this cluster."""
    identity, created_seq = store.identity_of(cluster_id)[0], store.find_creation_seq(cluster_id)  # pruning moves that

    def build() -> OwnerStyles:
        styles = OwnerStyles(owners=_list_owners(identity, created_seq, state.seq))
        styles.pin(find_subset_styles(state))
        return styles

    return _styles.get_or_create((identity, created_seq, state.seq), build)


def _list_owners(identity: store.Identity, created_seq: int, seq: int) -> list[str]:
    """Return the owners up to an event. A later event only adds to the list, so an owner keeps its style."""
    cluster_id, key = identity[0], (identity, created_seq)
    arrivals = _arrivals.get_or_create(key, lambda: _rank_first_owners(cluster_id, created_seq))
    if arrivals.seq < seq and not arrivals.is_complete:
        arrivals = _arrivals.put(key, _add_later_owners(cluster_id, arrivals, seq))
    return list(takewhile(lambda owner: arrivals.owners[owner] <= seq, arrivals.owners))


def _rank_first_owners(cluster_id: int, created_seq: int) -> _Arrivals:
    """Rank the owners in the new cluster by their pods on nodes. Those that only have waiting pods follow."""
    pods = [pod for _, pod in _read_added_pods(cluster_id, 0, created_seq, _MAX_PODS)]
    ranked = rank_owners(Counter(get_owner_key(pod) for pod in pods if pod.node_name))
    return _Arrivals(created_seq, len(pods), dict.fromkeys([*ranked, *map(get_owner_key, pods)], 0))


def _add_later_owners(cluster_id: int, arrivals: _Arrivals, seq: int) -> _Arrivals:
    added = _read_added_pods(cluster_id, arrivals.seq, seq, _MAX_PODS - arrivals.pods)
    owners = dict(arrivals.owners)
    for added_seq, pod in added:
        owners.setdefault(get_owner_key(pod), added_seq)
    return replace(arrivals, seq=seq, pods=arrivals.pods + len(added), owners=owners)


def _read_added_pods(cluster_id: int, after: int, last: int, limit: int) -> list[tuple[int, Pod]]:
    rows = store.find_added_objects(cluster_id, "Pod", after, last, limit)
    return [(row.seq, cast(Pod, decode("Pod", row.payload["manifest"]))) for row in rows]
