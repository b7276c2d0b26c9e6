"""The flow chart that a workload's page had instead of the map."""

from collections import Counter

from scheduler.analysis.availability import find_zone
from scheduler.analysis.workloads import WorkloadSummary
from scheduler.engine.state.state import SimulationState
from scheduler.reports.charts.chart import Chart
from scheduler.reports.charts.pod_flow import Route, Stop, build_pod_flow
from scheduler.reports.tables import Name


def draw_placement(state: SimulationState, workload: WorkloadSummary) -> Chart | None:
    """Return the flow of its pods over zones to nodes, or None if it has and wants none."""
    source, routes = Stop("all"), Counter[Route]()
    for node, pods in Counter(pod.node_name for pod in workload.pods if pod.node_name).items():
        key = ("Node", "", node)
        stop = Stop(Name(node, key if state.cluster.get(*key) else None))
        routes[source, Stop(find_zone(state, node) or "no zone"), stop] = pods
    routes[source, Stop("Pending", is_problem=True)] = len(workload.pending)
    routes[source, Stop("not created", is_problem=True)] = workload.missing
    return build_pod_flow(+routes, ("Replicas", "Zone", "Node")) if routes.total() else None
