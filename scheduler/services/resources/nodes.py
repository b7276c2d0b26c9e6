"""Cordons, uncordons, drains and deletes nodes, as kubectl and the Kubernetes controllers would."""

from collections.abc import Callable, Iterable

from scheduler.engine.commands import AT_ONCE_IF_READY, OWN_GRACE_PERIOD, Command, DeleteNodes, DrainNodes
from scheduler.engine.errors import Refused
from scheduler.engine.events import Event as Happened
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.nodes import with_cordon
from scheduler.engine.state.policies import check_deletion
from scheduler.services.resources.objects import objects_change
from scheduler.services.writing.commit import Committed, write


def nodes_cordon(cluster_id: int, names: Iterable[str], actor: str = "", *, cordoned: bool = True) -> Committed:
    """Cordon nodes, or uncordon them if `cordoned` is false. Raises `Refused` if a node does not exist."""
    keys = [("Node", "", name) for name in names]
    return objects_change(cluster_id, keys, lambda manifest: with_cordon(manifest, cordoned), actor)


def nodes_drain(
    cluster_id: int,
    names: Iterable[str],
    actor: str = "",
    *,
    ignore_budgets: bool = True,
    seen: int | None = None,
    graceful: bool = False,
    requeues: bool = True,
    forces: bool = True,
) -> Committed:
    """Cordon nodes and evict their pods in one commit. `plan_drain` decides which pods stay or are recreated.

    With `graceful`, they take their grace periods, if the cluster uses those. Otherwise they go at once, but
    from a node that is not ready only with `forces`. See `DrainNodes` for `requeues`.
    Raises `Refused`, also if `seen` is given and is no longer the latest event number.
    """
    at_once = 0 if forces else AT_ONCE_IF_READY
    drain = DrainNodes(tuple(names), ignore_budgets, OWN_GRACE_PERIOD if graceful else at_once, requeues=requeues)
    return write(cluster_id, _unless_changed(drain, seen), actor=actor, is_drain=True)


def node_delete(
    cluster_id: int, name: str, actor: str = "", *, seen: int | None = None, requeues: bool = True
) -> Committed:
    """Delete a node and its pods, as the pod garbage collector would. Raises `Refused`."""
    return write(cluster_id, _unless_changed(DeleteNodes((name,), requeues), seen), actor=actor)


def _unless_changed(command: Command, seen: int | None) -> Callable[[Simulation], list[Happened]]:
    def checked(simulation: Simulation) -> list[Happened]:
        if seen is not None and simulation.seq != seen:
            raise Refused("The cluster has been modified; nothing was done. Review the updated forecast.")
        for name in command.names if isinstance(command, DeleteNodes) else ():
            check_deletion(simulation, ("Node", "", name))
        return simulation.handle(command)

    return checked
