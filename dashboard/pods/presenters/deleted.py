"""Finds the pods of a run that no longer exist."""

from dashboard.common.search import SHORT_NAMES
from scheduler import store
from scheduler.engine.state.moves import GONE
from scheduler.models import Cluster, Event
from scheduler.selectors.cycles import build_lineage_filter
from scheduler.selectors.history import find_run
from scheduler.selectors.lives import reading_lives


def find_deletion_seq(cluster: Cluster, key: str) -> int | None:
    """Return the last event that deleted a pod with this `namespace/name`, and was not undone."""
    rows = Event.objects.filter(build_lineage_filter(cluster.pk, cluster.seq), cluster=cluster, object_key=f"Pod/{key}")
    return rows.filter(kind="ObjectDeleted").order_by("-seq").values_list("seq", flat=True).first()


def search_deleted_pods(cluster: Cluster, text: str) -> list[str]:
    """Return each `namespace/name` that contains every word of the text, the last to go first."""
    words = [_strip_kind(word) for word in text.lower().split()]
    if not words:
        return []
    run = find_run(cluster, cluster.seq)
    with reading_lives(cluster, cluster.seq, run) as lives:
        matches = [key for key in lives.by_pod if all(word in key for word in words)]
        stretches = {key: lives.find_stretch(key, run.seq) for key in matches}
    ended = [(stretch.seq, key) for key, stretch in stretches.items() if stretch and stretch.place == GONE]
    with store.reading(cluster.pk, cluster.seq) as state:
        return [key for _, key in sorted(ended, reverse=True) if key not in state.pods]  # a finished pod may stay


def _strip_kind(word: str) -> str:
    kind, slash, name = word.partition("/")
    return name if slash and kind in SHORT_NAMES else word
