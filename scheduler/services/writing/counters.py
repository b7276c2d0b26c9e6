"""Keeps metric counters monotonic. An undo lowers a cluster's counts, which Prometheus would take for a restart."""

from collections import Counter
from typing import Any

import msgspec

from scheduler.engine.state.tally import TallyData
from scheduler.models import Cluster, CounterOffset


def read_counters(cluster: Cluster) -> TallyData:
    """Return the cluster's metric counters, including undone events. Load it with
    `select_related("counter_offset")`.
    """
    offset = getattr(cluster, "counter_offset", None)
    return _add(_decode(cluster.tally), _decode(offset.tally if offset else None))


def preserve_counters(cluster_id: int, tally: TallyData) -> None:
    """Store an offset that keeps the metric counters unchanged when the cluster's counts are replaced by `tally`.

    Call this in the transaction of an undo or redo, before it stores `tally`.
    """
    Cluster.objects.lock().only("pk").get(pk=cluster_id)
    totals = read_counters(Cluster.objects.select_related("counter_offset").get(pk=cluster_id))
    offset = msgspec.to_builtins(_add(totals, tally, sign=-1))
    CounterOffset.objects.update_or_create(cluster_id=cluster_id, defaults={"tally": offset})


def _decode(stored: Any) -> TallyData:
    return msgspec.convert(stored or [], TallyData)


def _add(first: TallyData, second: TallyData, sign: int = 1) -> TallyData:
    def add_rows(name: str) -> list[Any]:
        counts = Counter({row[:-1]: row[-1] for row in getattr(first, name)})
        counts.update({row[:-1]: sign * row[-1] for row in getattr(second, name)})
        return sorted((*key, count) for key, count in counts.items() if count)

    preemptions = first.preemptions + sign * second.preemptions
    return TallyData(add_rows("moves"), add_rows("attempts"), preemptions, add_rows("victims"), add_rows("tries"))
