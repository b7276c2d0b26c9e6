"""Counts the replicas of a pod that fit on each node, without running the filters for each replica."""

from collections import Counter

import numpy as np

from scheduler.engine.cycle.schedule_one import Cycle
from scheduler.engine.runtime.filtering import list_nominated_infos
from scheduler.engine.values.requests import PODS

_FIT = "NodeResourcesFit"
_COUNTABLE_FILTERS = {_FIT, "NodePorts", "NodeName", "NodeUnschedulable", "TaintToleration", "NodeAffinity"}
"""Filters whose verdict on further replicas follows from the node's free resources and ports."""


def is_countable(cycle: Cycle) -> bool:
    """Return whether `divide_free_resources` is exact for the pod of a cycle whose filters have run."""
    filters, args = {plugin.name for plugin in cycle.active_filters}, cycle.profile.args(_FIT)
    if not cycle.pod.shape.has_pod_affinity:
        filters.discard("InterPodAffinity")  # only existing pods' terms apply, and replicas add none
    ignores_resources = args.get("ignoredResources") or args.get("ignoredResourceGroups")
    if cycle.snapshot.is_classic and cycle.pod.pod.spec.init_containers:
        return False  # a replica may hold less than it needs to be scheduled
    return _FIT in filters and filters <= _COUNTABLE_FILTERS and not ignores_resources


def divide_free_resources(cycle: Cycle) -> Counter[str]:
    """Return how many replicas each feasible node takes, leaving room for nominated pods."""
    snapshot, filtered = cycle.snapshot, cycle.filtered
    assert filtered is not None
    nominated = {
        snapshot.row_of[name]: list_nominated_infos(cycle, name) for name in cycle.nominated if name in snapshot.row_of
    }
    columns = snapshot.patched(nominated).columns
    requests = {name: amount for name, amount in cycle.pod.requests.items() if amount > 0} | {PODS: 1}
    counts = np.min(
        [(columns["allocatable", name] - columns["requested", name]) // size for name, size in requests.items()], axis=0
    )
    if "NodePorts" in filtered.verdicts and cycle.pod.ports:
        counts = np.minimum(counts, 1)
    return Counter({snapshot.names[row]: int(counts[row]) for row in filtered.rows[filtered.passed].tolist()})
