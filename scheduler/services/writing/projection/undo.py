"""Updates the tables after an undo, rebuilding only the rows of the objects that the undone events affected."""

from collections.abc import Iterable, Iterator, Sequence
from itertools import chain

from scheduler import store
from scheduler.engine.events import Event
from scheduler.engine.objects import ObjectKey
from scheduler.engine.simulation.simulation import Simulation
from scheduler.models import Node
from scheduler.services.writing.projection.changes import Changes
from scheduler.services.writing.projection.custom_owners import find_dependents_owner_kinds
from scheduler.services.writing.projection.prepare import prepare, update_starting_pods, usage_of
from scheduler.services.writing.projection.rebuild import build_all_rows, read_object_events
from scheduler.services.writing.projection.tables import SUM_COLUMNS, Rows
from scheduler.store import EventRange


def prepare_undo_rows(
    cluster_id: int, simulation: Simulation, head: int, to_seq: int, later: Sequence[Event] = ()
) -> Rows:
    """Return the row changes that take the tables from event `head` to event `to_seq` plus the `later` events.

    `simulation` is the resulting state.
    """
    before, after = store.lineage(cluster_id, head), store.lineage(cluster_id, to_seq)
    apart = [*subtract_ranges(before, after), *subtract_ranges(after, before)]
    if _count_events(apart) > _count_events(after):
        return build_all_rows(cluster_id, simulation, to_seq, later)
    touched = Changes.of(chain(_iterate_events(cluster_id, apart), later))
    keys = _collect_keys(touched)
    past = read_object_events(cluster_id, keys, after, touched.configuration is not None)
    changes = Changes.of(chain(past, later))
    for key in touched.pods:
        changes.pods.setdefault(key, {})
    rows = prepare(cluster_id, simulation, changes, _find_stale_nodes(cluster_id, simulation), everything=True)
    rows.wipe, rows.deleted = False, keys
    rows.owner_kinds = find_dependents_owner_kinds(simulation, keys)
    update_starting_pods(rows, simulation, touched)
    return rows


def subtract_ranges(these: Sequence[EventRange], those: Sequence[EventRange]) -> Iterator[EventRange]:
    """Yield the parts of the event ranges `these` that lie outside `those`. Each list must be sorted and disjoint."""
    for stretch in these:
        after = stretch.after
        for other in those:
            if other.last > after and other.after < stretch.last:
                if other.after > after:
                    yield EventRange(after, other.after)
                after = other.last
        if after < stretch.last:
            yield EventRange(after, stretch.last)


def _count_events(stretches: Iterable[EventRange]) -> int:
    return sum(stretch.last - stretch.after for stretch in stretches)


def _iterate_events(cluster_id: int, stretches: Iterable[EventRange]) -> Iterator[Event]:
    for stretch in stretches:
        yield from store.events_between(cluster_id, stretch.after, stretch.last)


def _collect_keys(touched: Changes) -> set[ObjectKey]:
    """Return the keys of all objects that the changes add, update, patch, delete, or move between queues."""
    pods: set[ObjectKey] = {("Pod", *key) for key in chain(touched.pods, touched.patches)}
    return pods | touched.objects.keys() | touched.deleted | touched.merges.keys()


def _find_stale_nodes(cluster_id: int, simulation: Simulation) -> list[str]:
    """Return the names of the nodes whose stored resource usage differs from their usage in `simulation`."""
    stored = Node.objects.filter(cluster_id=cluster_id).values_list("name", *SUM_COLUMNS)
    return [name for name, *sums in stored if usage_of(simulation, name) != tuple(sums)]
