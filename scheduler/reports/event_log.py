"""Export the event log as JSON Lines, oldest event first, including undone events."""

import json
from collections.abc import Callable
from typing import Any, TextIO

from scheduler.models import Cluster, Event
from scheduler.store.log import expand_payload
from scheduler.store.step_references import VERSION

CHUNK = 2_000
COLUMNS = ("seq", "at_us", "kind", "version", "object_key", "cycle", "actor", "payload")


def write_event_log(cluster: Cluster, up_to: int, out: TextIO, *, mask: Callable[[Any], Any] | None = None) -> None:
    """Write the events up to `up_to` to `out`, one JSON object per line, passing each through `mask` if given.

    `at_us` is virtual time in µs since the epoch, and `payload` is the complete event
    payload. Empty columns are omitted.
    """
    rows = Event.objects.filter(cluster=cluster, seq__lte=up_to).order_by("seq").values_list(*COLUMNS)
    for row in rows.iterator(CHUNK):
        record = {name: value for name, value in zip(COLUMNS, row, strict=True) if value not in ("", None)}
        if record["version"] == VERSION:
            record |= {"version": 1, "payload": expand_payload(cluster.pk, record["payload"])}
        out.write(json.dumps(mask(record) if mask else record, ensure_ascii=False) + "\n")
