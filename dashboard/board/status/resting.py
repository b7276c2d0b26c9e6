"""What the board's status line says before any step: how full the cluster is, or what a demo shows."""

from dashboard.board.status.schemas import Headline
from scheduler import store
from scheduler.models import Cluster
from scheduler.selectors.fullness import Fullness, describe_fullness
from scheduler.selectors.steps import find_next_pod
from scheduler.store.cache import LRUCache

_fullness: LRUCache[tuple[store.Identity, int], Fullness] = LRUCache(64)


def load_fullness(cluster: Cluster) -> Fullness:
    def describe() -> Fullness:
        with store.reading(cluster.pk, cluster.seq) as state:
            return describe_fullness(state)

    return _fullness.get_or_create((store.get_identity(cluster.pk), cluster.seq), describe)


def write_demo_headline(cluster: Cluster, seq: int, usual: Headline) -> Headline:
    with store.reading(cluster.pk, seq) as state:
        if state.settings.own_schedulers:
            return usual
    pod = find_next_pod(cluster, seq)
    note = f"Press **Step** to find a node for `{pod}`." if pod else usual.note
    return Headline("This is the **Kubernetes scheduler**, simulated one pod at a time.", note)
