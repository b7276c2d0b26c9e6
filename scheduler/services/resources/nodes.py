"""Cordons, uncordons and drains nodes, as kubectl would."""

from collections.abc import Iterable

from scheduler.engine.commands import OWN_GRACE_PERIOD, DrainNodes
from scheduler.engine.state.nodes import with_cordon
from scheduler.services.resources.objects import objects_change
from scheduler.services.writing.commit import Committed, execute


def nodes_cordon(cluster_id: int, names: Iterable[str], actor: str = "", *, cordoned: bool = True) -> Committed:
    """Cordon nodes, or uncordon them if `cordoned` is false. Raises `Refused` if a node does not exist."""
    keys = [("Node", "", name) for name in names]
    return objects_change(cluster_id, keys, lambda manifest: with_cordon(manifest, cordoned), actor)


def nodes_drain(
    cluster_id: int,
    names: Iterable[str],
    actor: str = "",
    *,
    ignore_budgets: bool = False,
    grace_seconds: int = OWN_GRACE_PERIOD,
    force: bool = False,
    delete_emptydir_data: bool = False,
) -> Committed:
    """Cordon nodes and begin to drain them in turn. The options are those of `DrainNodes`. Raises `Refused`."""
    drain = DrainNodes(tuple(names), ignore_budgets, grace_seconds, force, delete_emptydir_data)
    return execute(cluster_id, drain, actor=actor)
