"""Builds a stand-in for every instance type that a cloud may have, but that the cluster's nodes do not show."""

from collections.abc import Sequence

from scheduler.engine.autoscalers.accelerators import ACCELERATORS
from scheduler.engine.autoscalers.karpenter.instance_types import list_subnet_zones, restrict_offerings
from scheduler.engine.autoscalers.karpenter.labels import INSTANCE_TYPE
from scheduler.engine.autoscalers.karpenter.observed_types import format_units
from scheduler.engine.autoscalers.karpenter.provisioning import measure_pool_usage
from scheduler.engine.autoscalers.karpenter.requirements import Requirement, merge, read_conditions
from scheduler.engine.objects import Pod
from scheduler.engine.objects.karpenter import InstanceType, NodePool, Offering
from scheduler.engine.objects.karpenter_labels import AWS_DOMAIN
from scheduler.engine.state.state import SimulationState
from scheduler.engine.values.requests import CPU, EPHEMERAL_STORAGE, MEMORY, PODS, pod_requests
from scheduler.engine.volumes.zones import ZONE

_LARGEST = {CPU: 2_000_000, MEMORY: 2**46, EPHEMERAL_STORAGE: 2**48, PODS: 1_000}
_PROVIDED = (*ACCELERATORS, "vpc.amazonaws.com/", "hugepages-")
_SIZE_LABELS = {f"{AWS_DOMAIN}/instance-cpu": (CPU, 1000), f"{AWS_DOMAIN}/instance-memory": (MEMORY, 2**20)}
UNSEEN = "unseen"
"""The name of the made-up type, which no fix may suggest."""


def build_unseen_type(
    state: SimulationState, pool: NodePool, pod: Pod, known: Sequence[InstanceType]
) -> Sequence[InstanceType]:
    """Return a type with any labels that is as large as the pool allows, or nothing if it allows only known types."""
    requirements = merge({}, read_conditions(pool.parsed.template.spec.requirements)) if pool.parsed else {}
    names = requirements.get(INSTANCE_TYPE)
    unseen = sorted(names.values - {found.name for found in known}) if names and not names.is_open else None
    if unseen == []:
        return []
    seen = {name for found in known for name in found.capacity}
    capacity = {name: 2**50 for name in pod_requests(pod) if name in seen or name.startswith(_PROVIDED)} | _LARGEST
    for key, (resource, unit) in _SIZE_LABELS.items():
        if (size := requirements.get(key)) and (most := _find_largest(size)) is not None:
            capacity[resource] = most * unit
    for limit in measure_pool_usage(state, pool):
        if limit.resource in capacity:
            capacity[limit.resource] = min(capacity[limit.resource], limit.remaining)
    zones = set(list_subnet_zones(state, pool))
    if not zones:
        zones = {offering.zone for found in known for offering in found.offerings} | _list_named_zones(pod)
        zones |= wanted.values if (wanted := requirements.get(ZONE)) and not wanted.is_open else set()
    offerings = tuple(Offering(zone, kind) for zone in sorted(zones or {""}) for kind in ("on-demand", "spot"))
    labels = {INSTANCE_TYPE: tuple(unseen)} if unseen else {}
    return restrict_offerings(state, pool, [InstanceType(UNSEEN, labels, format_units(capacity), {}, offerings)])


def _find_largest(size: Requirement) -> int | None:
    return size.high if size.is_open else max((int(value) for value in size.values if value.isdecimal()), default=None)


def _list_named_zones(pod: Pod) -> set[str]:
    affinity = pod.spec.affinity and pod.spec.affinity.node_affinity
    terms = (affinity.required.node_selector_terms if affinity and affinity.required else None) or ()
    rules = (rule for term in terms for rule in term.match_expressions or () if rule.operator == "In")
    named = {value for rule in rules if rule.key == ZONE for value in rule.values or ()}
    return named | {value for key, value in (pod.spec.node_selector or {}).items() if key == ZONE}
