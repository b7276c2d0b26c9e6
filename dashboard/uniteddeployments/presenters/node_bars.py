"""Draw the nodes of a UnitedDeployment's flow with the board's bar."""

from collections.abc import Iterable, Mapping
from typing import Any

from dashboard.common.colours import COLOURS, OwnerStyles
from dashboard.cycles.rows.bars import build_pod_bar, pair_resources
from dashboard.cycles.rows.scale import measure_scale
from dashboard.cycles.rows.schemas import PodBar, PodState
from scheduler.engine.cluster.node_info import NodeInfo
from scheduler.engine.objects.uniteddeployment import SUBSET_LABEL, UnitedDeployment
from scheduler.engine.uniteddeployment.revisions import selector_of


def add_node_bars(
    lane: Mapping[str, Any],
    nodes: Mapping[str, NodeInfo],
    ud: UnitedDeployment,
    namespace: str,
    old: Iterable[str] = (),
) -> None:
    """Give each node of a subset's lane a `bar`, in which the subset's pods have a colour, unless they are `old`."""
    selector, resources = selector_of(ud), pair_resources()
    scale = measure_scale(nodes.values(), resources)
    states: dict[str, PodState] = {f"{namespace}/{name}": "old" for name in old}

    def build_bar(node: NodeInfo) -> PodBar:
        labelled = (pod for pod in node.pods if pod.labels.get(SUBSET_LABEL) == lane["name"])
        own = {pod.key for pod in labelled if pod.namespace == namespace and selector.matches(pod.labels)}
        bar = build_pod_bar(node, resources, OwnerStyles(), states, scale)
        for pod in bar["pods"]:
            pod["colour"] = (lane["colour"] - 1) % COLOURS + 1 if pod["key"] in own else 0
        return bar

    for group in lane["nodes"]:
        node = nodes.get(group["name"])
        if node is not None and node.node is not None:
            group["bar"] = build_bar(node)
