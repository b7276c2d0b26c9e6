"""What the status line says of the cluster itself: how full it is, what its input lacks, or what a demo shows."""

from dashboard.board.status.schemas import Headline
from scheduler import store
from scheduler.engine.formatting import join_sentences
from scheduler.models import Cluster
from scheduler.selectors.fullness import Fullness, describe_fullness
from scheduler.selectors.steps import find_next_pod
from scheduler.store.cache import LRUCache

_fullness: LRUCache[tuple[store.Identity, int], Fullness] = LRUCache(64)
_gaps: LRUCache[tuple[store.Identity, int], str] = LRUCache(64)


def load_fullness(cluster: Cluster) -> Fullness:
    key = store.get_identity(cluster.pk), cluster.seq
    return _fullness.get_or_create(key, lambda: store.read_with(cluster.pk, cluster.seq, describe_fullness))


def load_input_gaps(cluster: Cluster, change_seq: int, seq: int) -> str:
    """Return what the imported files lack at event `seq`, or "". No step after the latest change alters that."""

    def describe() -> str:
        with store.reading(cluster.pk, seq) as state:
            notices = state.settings.get_coverage().notices
        return join_sentences(*dict.fromkeys(notice.message for notice in notices if notice.is_gap))

    return _gaps.get_or_create((store.get_identity(cluster.pk), change_seq), describe)


def write_demo_headline(cluster: Cluster, seq: int, usual: Headline) -> Headline:
    with store.reading(cluster.pk, seq) as state:
        if state.settings.own_schedulers:
            return usual
    pod = find_next_pod(cluster, seq)
    note = f"Press **Step** to find a node for `{pod}`." if pod else usual.note
    return Headline("This is the **Kubernetes scheduler**, simulated one pod at a time.", note)
