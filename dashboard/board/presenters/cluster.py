"""Lists the nodes that an autoscaler has asked for."""

from dashboard.board.schemas import IncomingNode, IncomingNodes
from scheduler.engine.objects import Node
from scheduler.engine.objects.karpenter import INSTANCE_TYPE_LABEL, NodeClaim
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.node_copies import STARTING
from scheduler.engine.volumes.zones import ZONE

LISTED_INCOMING = 3


def list_incoming_nodes(simulation: Simulation) -> IncomingNodes:
    """Return the number of nodes that an autoscaler is starting, and the first few to arrive.

    A NodeClaim without a timer may be stuck, and is left out.
    """
    timers, nodes = simulation.work.reconciles, list[IncomingNode]()
    for key in (key for key in timers if key[0] in ("Node", "NodeClaim")):
        found, due_us = simulation.cluster.get(*key), timers.get_due_us(key)
        has_joined = isinstance(found, Node) and STARTING in found.annotations
        is_launched = (
            isinstance(found, NodeClaim) and found.parsed_status.provider_id and not found.parsed_status.node_name
        )
        if found and due_us is not None and (has_joined or is_launched):
            machine = ", ".join(found.labels[label] for label in (INSTANCE_TYPE_LABEL, ZONE) if label in found.labels)
            nodes.append({"name": found.name, "machine": machine, "due_us": due_us, "has_joined": has_joined})
    nodes.sort(key=lambda node: (node["due_us"], node["name"]))
    return {"count": len(nodes), "nodes": nodes[:LISTED_INCOMING]}
