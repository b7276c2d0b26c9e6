"""Gives each node of a stored run one short name, which no other node of the run has, and which never changes."""

from collections.abc import Mapping, Sequence

from scheduler import store
from scheduler.reports.short_names import add_node_names, name_first_nodes
from scheduler.selectors.run_folds import RunFold
from scheduler.store.log import list_object_names


def load_node_names(cluster_id: int, seq: int) -> Mapping[str, str]:
    """Return the short name of each node that the run has had up to event `seq`. It reads no state."""
    return _names.load(cluster_id, seq)


def _name_starting_nodes(cluster_id: int, start_seq: int) -> Mapping[str, str]:
    """Return the short name of each node that was added up to event `start_seq`, by its full name."""
    added = list_object_names(cluster_id, store.lineage(cluster_id, start_seq), "ObjectAdded", "Node")
    return name_first_nodes([name for _, name in added])


def _name_later_nodes(
    cluster_id: int, given: Mapping[str, str], ranges: Sequence[store.EventRange]
) -> tuple[Mapping[str, str], int]:
    """Return `given` extended by short names for the nodes added in `ranges`, and the event of the last addition.

    If no name is new, return `given` itself and 0.
    """
    added = list_object_names(cluster_id, ranges, "ObjectAdded", "Node")
    names = add_node_names(given, [name for _, name in added])
    return names, 0 if names is given else added[-1][0]


_names = RunFold(_name_starting_nodes, _name_later_nodes)
