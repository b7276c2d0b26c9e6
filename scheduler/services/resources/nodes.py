"""Cordons, uncordons, drains and deletes nodes, as kubectl and the Kubernetes controllers would."""

from collections.abc import Iterable

from scheduler.engine.commands import AT_ONCE_IF_READY, OWN_GRACE_PERIOD, DeleteNodes, DrainNodes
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
    graceful: bool = False,
    requeues: bool = True,
    forces: bool = True,
) -> Committed:
    """Cordon nodes and evict their pods in one commit. `plan_drain` decides which pods stay or are recreated.

    With `graceful`, they take their grace periods, if the cluster uses those. Otherwise they go at once, but
    from a node that is not ready only with `forces`. See `DrainNodes` for `requeues`.
    Raises `Refused`.
    """
    at_once = 0 if forces else AT_ONCE_IF_READY
    drain = DrainNodes(tuple(names), ignore_budgets, OWN_GRACE_PERIOD if graceful else at_once, requeues=requeues)
    return write(cluster_id, lambda simulation: simulation.handle(drain), actor=actor, is_drain=True)


def node_delete(cluster_id: int, name: str, actor: str = "", *, requeues: bool = True) -> Committed:
    """Delete a node and its pods, as the pod garbage collector would. Raises `Refused`."""

    def decide(simulation: Simulation) -> list[Happened]:
        check_deletion(simulation, ("Node", "", name))
        return simulation.handle(DeleteNodes((name,), requeues))

    return write(cluster_id, decide, actor=actor)
