"""The pods that are on their way out: Terminating, or tolerating a NoExecute taint for a limited time."""

from collections.abc import Sequence

from dashboard.board.schemas import LeavingPod, LeavingPods
from dashboard.nodes.schemas import ClusterView
from scheduler.engine.objects.pods import is_stopping
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.termination import is_cut_off

_LISTED = 2


def list_terminating_pods(simulation: Simulation, view: ClusterView) -> LeavingPods:
    """Return the pods that the simulation has made Terminating. The tiles of `view` say where to look for them."""
    nodes = (tile["name"] for group in view["groups"] for tile in group["tiles"] if "terminating" in tile)
    pods = (info.pod for node in nodes for info in simulation.cluster.pods_on(node))
    stuck = [(pod.key, None) for pod in pods if is_stopping(pod) and is_cut_off(simulation, pod)]
    return _present_pods(simulation, [*simulation.node_timers.stops.dump(), *stuck])


def list_tolerating_pods(simulation: Simulation) -> LeavingPods:
    return _present_pods(simulation, simulation.node_timers.evictions.dump())


def _present_pods(simulation: Simulation, timers: Sequence[tuple[str, int | None]]) -> LeavingPods:
    pods = [LeavingPod(pod=key, node=simulation.pods[key].node_name, due_us=due_us) for key, due_us in timers[:_LISTED]]
    return {"count": len(timers), "pods": pods}
