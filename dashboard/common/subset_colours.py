"""Gives the workloads of UnitedDeployments the colours of their subsets, so that all pages agree on them."""

import msgspec

from dashboard.common.subset_labels import assign_colours
from scheduler.analysis.workloads import WORKLOAD_KINDS
from scheduler.engine.objects import uniteddeployment as united
from scheduler.engine.objects.base import KubernetesObject, get_controller, namespace_of
from scheduler.engine.state.state import SimulationState


def find_subset_styles(state: SimulationState) -> dict[str, int]:
    """Return the style of each subset's workload, by `namespace/name`."""
    by_subset = {}
    for stored in state.objects("UnitedDeployment"):
        subsets = united.decode(msgspec.to_builtins(stored)).subsets
        for name, colour in assign_colours(subset.name for subset in subsets).items():
            by_subset[namespace_of(stored), stored.name, name] = colour
    if not by_subset:
        return {}
    styles = {}
    for workload in (workload for kind in WORKLOAD_KINDS for workload in state.cluster.select(kind, _is_in_subset)):
        if owner := get_controller(workload):
            namespace = namespace_of(workload)
            if style := by_subset.get((namespace, owner.name, united.get_subset_name(workload))):
                styles[f"{namespace}/{workload.name}"] = style
    return styles


def _is_in_subset(workload: KubernetesObject) -> bool:
    return bool(united.get_subset_name(workload))
