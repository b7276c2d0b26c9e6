"""How many more replicas of a pod the cluster can schedule, without preemption."""

import dataclasses
from collections import Counter, defaultdict
from dataclasses import dataclass
from typing import Literal, cast

import numpy as np
from msgspec.structs import replace

from scheduler.engine.cluster.pod_info import PodInfo
from scheduler.engine.cluster.resource_claims import CLAIM, MAX_CONSUMERS, build_reserve_patch, generate_claims
from scheduler.engine.cluster.snapshot import Snapshot
from scheduler.engine.cycle.schedule_one import Cycle
from scheduler.engine.errors import Invalid
from scheduler.engine.objects import KubernetesObject, Pod, decode, key_of
from scheduler.engine.objects.patch import patched
from scheduler.engine.objects.resource import ResourceClaim
from scheduler.engine.runtime.filtering import waiting_for
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.values.requests import PODS

MAX_SCHEDULED_REPLICAS = 300
_FIT = "NodeResourcesFit"
_COUNTABLE_FILTERS = {_FIT, "NodePorts", "NodeName", "NodeUnschedulable", "TaintToleration", "NodeAffinity"}
"""Filters whose verdict on further replicas follows from the node's free resources and ports."""


@dataclass(frozen=True)
class Capacity:
    """`replicas` by node. `method`: computed, scheduled one by one, or scheduled up to the limit."""

    replicas: Counter[str]
    method: Literal["counted", "tried", "at least"] = "counted"
    message: str = ""


def count_schedulable_replicas(simulation: Simulation, pod: Pod) -> Capacity:
    """Count replicas of the pod, leaving room for nominated pods as the scheduler does. Raises Invalid."""
    claims = dict(simulation.cluster.objects.get(CLAIM, {}))
    replica, snapshot = _add_claims(_make_replica(pod, 0), simulation.cluster.glance(), claims)
    cycle = simulation.new_cycle(replica, snapshot=snapshot, all_nodes=True).run_filters()
    if cycle.error or cycle.unsupported_feature:
        raise Invalid(cycle.error or cycle.pre_filter_status.message)
    if not len(cycle.feasible):
        return Capacity(Counter(), message=cycle.pre_filter_status.message or "no node passes its filters")
    return Capacity(_divide_free_resources(cycle)) if _is_countable(cycle) else _schedule_replicas(simulation, pod)


def _is_countable(cycle: Cycle) -> bool:
    filters, args = {plugin.name for plugin in cycle.active_filters}, cycle.profile.args(_FIT)
    if not cycle.pod.shape.has_pod_affinity:
        filters.discard("InterPodAffinity")  # only existing pods' terms apply, and replicas add none
    ignores_resources = args.get("ignoredResources") or args.get("ignoredResourceGroups")
    return _FIT in filters and filters <= _COUNTABLE_FILTERS and not ignores_resources


def _divide_free_resources(cycle: Cycle) -> Counter[str]:
    snapshot, filtered = cycle.snapshot, cycle.filtered
    assert filtered is not None
    nominated = {snapshot.row_of[name]: waiting_for(cycle, name) for name in cycle.nominated if name in snapshot.row_of}
    columns = snapshot.patched(nominated).columns
    requests = {name: amount for name, amount in cycle.pod.requests.items() if amount > 0} | {PODS: 1}
    counts = np.min(
        [(columns["allocatable", name] - columns["requested", name]) // size for name, size in requests.items()], axis=0
    )
    if "NodePorts" in filtered.verdicts and cycle.pod.ports:
        counts = np.minimum(counts, 1)
    return Counter({snapshot.names[row]: int(counts[row]) for row in filtered.rows[filtered.passed].tolist()})


def _schedule_replicas(simulation: Simulation, pod: Pod) -> Capacity:
    original = snapshot = simulation.cluster.glance()
    added: dict[int, list[PodInfo]] = defaultdict(list)
    replicas, start = Counter[str](), simulation.start_index
    claims = dict(original.kind(CLAIM))
    for number in range(1, MAX_SCHEDULED_REPLICAS + 1):
        replica, snapshot = _add_claims(_make_replica(pod, number), snapshot, claims)
        decision = simulation.new_cycle(replica, snapshot=snapshot, number=number, start_index=start).run()
        if decision.outcome == "error":
            raise Invalid(decision.message)
        if decision.outcome != "bound":
            return Capacity(replicas, "tried")
        for one in decision.devices:
            claim = one.new_claim or cast(ResourceClaim, claims[one.claim])
            if len(claim.reserved_for) >= MAX_CONSUMERS:
                return Capacity(replicas, "tried")
            claims[one.claim] = patched(CLAIM, claim, build_reserve_patch(claim, replica, one.allocation))
        replicas[decision.node] += 1
        start = decision.next_start_index
        added[original.row_of[decision.node]].append(PodInfo(_make_replica(pod, number, decision.node)))
        snapshot = original.patched(added)
    return Capacity(replicas, "at least")


def _add_claims(replica: Pod, snapshot: Snapshot, claims: dict[str, KubernetesObject]) -> tuple[Pod, Snapshot]:
    """Add the replica's generated claims to `claims`, and return it with a snapshot that has them."""
    snapshot = dataclasses.replace(snapshot, objects={**snapshot.objects, CLAIM: claims})
    manifests, status = generate_claims(replica, snapshot.objects)
    claims.update({"/".join(key_of(CLAIM, one)[1:]): decode(CLAIM, one) for one in manifests})
    return cast(Pod, patched("Pod", replica, status)) if manifests else replica, snapshot


def _make_replica(pod: Pod, number: int, node: str | None = None) -> Pod:
    metadata = replace(pod.metadata, name=f"{pod.name}-copy-{number}", uid="")
    return replace(pod, metadata=metadata, spec=replace(pod.spec, node_name=node), status=None)
