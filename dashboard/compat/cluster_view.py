"""The `map` of `state.json`: node tiles grouped by zone, with their utilization and the current cycle's results."""

from typing import Any

from dashboard.common.formatting import format_cores
from dashboard.common.owner_styles import load_owner_styles
from dashboard.compat.tile_schemas import ClusterView, Tile, TileGroup
from dashboard.compat.tiles import build_tiles
from dashboard.cycles.presenters.filters import Marks
from dashboard.cycles.presenters.rows import NodeRows, node_rows
from dashboard.nodes.presenters.columns import assemble_fleet
from dashboard.nodes.presenters.summary import find_largest_free
from scheduler.engine.formatting import format_cpu, format_memory
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.values.quantity import format_bytes
from scheduler.selectors.usage import CPU, MEMORY, Usage, extra_resource, usage


def build_cluster_view(simulation: Simulation, cluster_id: int, marks: Marks) -> ClusterView:
    used = usage(simulation)
    extra = extra_resource(used)
    nodes = node_rows(cluster_id, used.infos, load_owner_styles(cluster_id, simulation))
    return {
        "node_count": len(used.infos),
        "pods_bound": len(simulation.cluster.pods),
        "pods_waiting": len(simulation.queue) + len(simulation.queue.in_flight),
        "cpu": used.total(CPU),
        "memory": used.total(MEMORY),
        "extra": used.total(extra) if extra else None,
        "extra_name": extra,
        "largest_free": _find_largest_free(used, nodes),
        "groups": _group_tiles(used, nodes, build_tiles(used, nodes, cluster_id, extra, marks)),
    }


def _find_largest_free(used: Usage, nodes: NodeRows) -> dict[str, Any]:
    """Return the name and free resources of the node with the most room."""
    fleet = assemble_fleet(nodes, used)
    largest = find_largest_free(fleet)
    if largest is None:
        return {"cpu": "0", "memory": "0", "node": ""}
    best = nodes.names.index(largest["node"])
    cpu, memory = (max(0, int(fleet.free(name)[best])) for name in (CPU, MEMORY))
    exact = f"{format_cpu(cpu)} cpu and {format_bytes(memory)} memory"
    return {"cpu": format_cores(cpu), "memory": format_memory(memory), "node": nodes.names[best], "exact": exact}


def _group_tiles(used: Usage, nodes: NodeRows, made: list[Tile]) -> list[TileGroup]:
    """Group the node tiles by zone, with each zone's CPU and memory utilization."""
    return [
        {
            "name": zone,
            "count": len(rows),
            "tiles": [made[at] for at in rows.tolist()],
            "cpu": used.total(CPU, rows),
            "memory": used.total(MEMORY, rows),
        }
        for zone, rows in nodes.zones
    ]
