"""Finds the results that a user's scheduler has reported for a cycle. They are patches of its pod's annotations."""

from collections.abc import Iterable, Sequence

from scheduler.engine.objects.result_annotations import RESULT_PREFIX, select_results
from scheduler.models import Event
from scheduler.store import log


def find_result_seqs(cluster_id: int, pod: str, finished_seq: int) -> tuple[int, ...]:
    """Return the patches that were written while this cycle was the pod's latest, even those undone since."""
    patches: list[int] = []
    endings: list[int] = []  # the pod's later attempts, and its namesakes
    for seq, kind in log.list_later_kinds(cluster_id, f"Pod/{pod}", finished_seq, RESULT_PREFIX):
        if kind in ("CycleStarted", "ObjectAdded"):
            endings.append(seq)
        elif kind == "ObjectPatched":
            run = log.lineage(cluster_id, seq)
            if _has_any(run, [finished_seq]) and not _has_any(run, endings):
                patches.append(seq)
    return tuple(patches)


def load_results(cluster_id: int, seqs: Sequence[int]) -> dict[str, str]:
    """Return the annotations that these patches set. A later one replaces an earlier one."""
    annotations: dict[str, str] = {}
    rows = Event.objects.filter(cluster_id=cluster_id, seq__in=seqs[-log.KEYS :]).order_by("seq")
    for payload in rows.values_list("payload", flat=True).iterator(chunk_size=10):  # of up to 256 KiB each
        annotations |= select_results(payload["patch"])
    return annotations


def find_own_cycle_end(cluster_id: int, pod: str, seq: int) -> int | None:
    """Return the event that finished the pod's latest cycle up to `seq`, if a client decided that."""
    run, rows = log.lineage(cluster_id, seq), Event.objects.filter(cluster_id=cluster_id, object_key=f"Pod/{pod}")
    for row_seq, kind in rows.filter(seq__lte=seq).order_by("-seq").values_list("seq", "kind"):
        if kind in ("CycleFinished", "ObjectAdded") and _has_any(run, [row_seq]):
            return row_seq if "scheduler" in rows.get(seq=row_seq).payload.get("observation", {}) else None
    return None


def _has_any(run: Sequence[log.EventRange], seqs: Iterable[int]) -> bool:
    return any(after < seq <= last for seq in seqs for after, last in run)
