"""Reads from the log how a workload's pods have left their nodes and found others."""

from collections import deque
from collections.abc import Iterator, Mapping
from typing import NamedTuple

from scheduler import store
from scheduler.analysis.lives.departures import list_departures, list_family_lives
from scheduler.analysis.lives.records import Family, Stretch
from scheduler.analysis.placement.record import PlacementRecord, RecordedChange
from scheduler.engine.objects import ObjectKey
from scheduler.engine.state.moves import BOUND
from scheduler.engine.state.objects import list_nodes
from scheduler.engine.volumes.zones import get_zone
from scheduler.models import Cluster
from scheduler.selectors.edits import EditLog, load_edits
from scheduler.selectors.history import find_run
from scheduler.selectors.lives import reading_lives

_MAX_LISTED = 5  # the timeline has them all


class _Change(NamedTuple):
    """The stretch in which a pod left its node or got one. If it replaces a pod, `origin` is how that left."""

    stretch: Stretch
    origin: Stretch | None = None


def load_placement_record(cluster: Cluster, owner: ObjectKey) -> PlacementRecord:
    """`owner` is a top-level workload. Some pod is always leaving a mirror, so only its own pods count there."""
    run = find_run(cluster, cluster.seq)
    with reading_lives(cluster, cluster.seq, run) as lives:
        own = [lives.families[owner]] if owner in lives.families else []
        changes = sorted(_iterate_changes(own, run.seq), key=lambda change: -change.stretch.seq)
        has_departures = bool(list_departures(own if hasattr(cluster, "mirror") else lives.families.values(), run.seq))
    log = load_edits(cluster.pk, cluster.seq)
    with store.reading(cluster.pk, cluster.seq) as state:
        zones = {node.name: get_zone(node) for node in list_nodes(state)}
    described = tuple(_describe_change(change, log, zones) for change in changes[:_MAX_LISTED])
    return PlacementRecord(described, len(changes), has_departures)


def _iterate_changes(families: list[Family], seq: int) -> Iterator[_Change]:
    """A new pod replaces the first one that was evicted or preempted before it, unless the replicas have changed."""
    displaced = deque[Stretch]()
    for _, stretch in list_departures(families, seq):
        if stretch.ending == "deleted":
            yield _Change(stretch)
        else:
            displaced.append(stretch)
    for life in sorted(list_family_lives(families), key=lambda life: life.stretches[0].seq):
        created_seq = life.stretches[0].seq
        scaled_seq = families[0].replicas.find_change_seq(created_seq)
        while displaced and displaced[0].seq < scaled_seq:
            yield _Change(displaced.popleft())
        origin = displaced.popleft() if displaced and displaced[0].seq < created_seq else None
        bindings = (stretch for stretch in life.list_stretches(seq) if stretch.place == BOUND and stretch.cycle)
        if binding := next(bindings, None):
            yield _Change(binding, origin)
        elif origin:
            yield _Change(origin)
    yield from map(_Change, displaced)


def _describe_change(change: _Change, log: EditLog, zones: Mapping[str, str]) -> RecordedChange:
    stretch, origin = change
    if stretch.ending:
        edit = _find_edit_number(log, stretch)
        action = f"Edit {edit} took a pod from" if edit else "A pod left"
        return RecordedChange(f"{action} `{stretch.node}`: {stretch.cause}.")
    if origin is None:
        return RecordedChange(f"A pod was placed on `{stretch.node}`.", stretch.cycle)
    source, target = zones.get(origin.node), zones.get(stretch.node)
    if not source or not target or source == target:
        source, target = origin.node, stretch.node
    if source == target:
        return RecordedChange(f"A pod was replaced on `{target}`: {origin.cause}.", stretch.cycle)
    edit = _find_edit_number(log, origin)
    action = f"Edit {edit} moved a pod" if edit else "A pod moved"
    return RecordedChange(f"{action} from `{source}` to `{target}`: {origin.cause}.", stretch.cycle)


def _find_edit_number(log: EditLog, departure: Stretch) -> int:
    """Return the edit that removed the pod, or 0. A drain goes on after its edit while it waits for a budget."""
    for edit, row in reversed(list(zip(log.edits, log.rows, strict=True))):
        if row.first_seq <= departure.seq <= row.last_seq:
            return edit.number
        if row.first_seq < departure.seq and ("Node", "", departure.node) in edit.keys:
            return edit.number if row.is_drain and departure.ending == "evicted" else 0
    return 0
