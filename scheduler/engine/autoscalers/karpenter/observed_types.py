"""Derives instance types from a cluster's own machines, for when the user supplies none."""

from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping, Sequence

from scheduler.engine.autoscalers.karpenter.labels import ALIASES, INSTANCE_TYPE, WELL_KNOWN, is_machine_label
from scheduler.engine.autoscalers.karpenter.machines import Machine, list_machines
from scheduler.engine.autoscalers.karpenter.resources import NODES
from scheduler.engine.formatting import format_amount, format_cores
from scheduler.engine.framework.fixes.node_models import is_control_plane, is_virtual
from scheduler.engine.objects import ResourceList
from scheduler.engine.objects.karpenter import CAPACITY_TYPE_LABEL, InstanceType, NodePool, Offering
from scheduler.engine.state.state import SimulationState
from scheduler.engine.values.requests import CPU, MEMORY
from scheduler.engine.volumes.zones import ZONE


def observe_types(
    state: SimulationState, pools: Iterable[NodePool], removed: Sequence[InstanceType] = ()
) -> dict[str, list[InstanceType]]:
    """Return, for each pool, the types of the cluster's machines and those of machines that were `removed`.

    Each type is offered in every zone that has a machine, on demand, and as spot if it was seen so or the
    pool asks for spot.
    """
    machines = [machine for machine in list_machines(state.cluster.objects) if _shows_type(machine)]
    by_type = defaultdict(list)
    for machine in machines:
        by_type[name_type(machine)].append(machine)
    zones = {_read_labels(machine).get(ZONE, "") for machine in machines}
    zones.update(offering.zone for instance_type in removed for offering in instance_type.offerings)
    zones = zones - {""} or zones
    keys = sorted(filter(is_machine_label, WELL_KNOWN.union(*[machine.labels for machine in machines])))
    gone = [instance_type for instance_type in removed if instance_type.name not in by_type]
    return {
        pool.name: [*(_build_type(name, alike, pool, zones, keys) for name, alike in sorted(by_type.items())), *gone]
        for pool in pools
    }


def name_type(machine: Machine) -> str:
    """Return the machine's instance type, or a name for its size if it has no such label."""
    if name := _read_labels(machine).get(INSTANCE_TYPE):
        return name
    capacity = machine.capacity
    return f"{format_cores(capacity.get(CPU, 0))}cpu-{round(capacity.get(MEMORY, 0) / 2**30)}gib"


def _shows_type(machine: Machine) -> bool:
    if machine.node and (is_virtual(machine.node) or is_control_plane(machine.node)):
        return False
    return bool(machine.pool or INSTANCE_TYPE in machine.labels) and CPU in machine.allocatable


def _read_labels(machine: Machine) -> dict[str, str]:
    return {ALIASES[key]: value for key, value in machine.labels.items() if key in ALIASES} | machine.labels


def _build_type(
    name: str, machines: list[Machine], pool: NodePool, zones: Collection[str], keys: Iterable[str]
) -> InstanceType:
    """Return the type with the size of its smallest machine, from the pool's own if it has some.

    A label that the machine lacks does not exist on the type, unless its own pool asks for it and so vouches for it.
    """
    own = [machine for machine in machines if machine.pool == pool.name]
    sample = min(own or machines, key=lambda machine: (not machine.is_initialized, machine.allocatable.get(MEMORY, 0)))
    labels = _read_labels(sample) | {INSTANCE_TYPE: name}
    vouched = {found.key for found in pool.parsed.template.spec.requirements} if own and pool.parsed else set()
    requirements: dict[str, tuple[str, ...]] = {
        key: (labels[key],) if key in labels else () for key in keys if key in labels or key not in vouched
    }
    seen = {machine.labels.get(CAPACITY_TYPE_LABEL) for machine in machines}
    capacity_types = ("on-demand", "spot") if "spot" in seen or _asks_for_spot(pool) else ("on-demand",)
    requirements |= {ZONE: tuple(sorted(zones)), CAPACITY_TYPE_LABEL: capacity_types}
    capacity, allocatable = {**sample.allocatable, **sample.capacity}, sample.allocatable
    del capacity[NODES]
    overhead = {resource: amount - allocatable.get(resource, 0) for resource, amount in capacity.items()}
    if MEMORY in overhead:  # Karpenter takes huge pages from the memory itself
        overhead[MEMORY] -= sum(amount for resource, amount in capacity.items() if resource.startswith("hugepages-"))
    offerings = tuple(Offering(zone, capacity_type) for zone in sorted(zones) for capacity_type in capacity_types)
    return InstanceType(name, requirements, format_units(capacity), format_units(overhead), offerings)


def _asks_for_spot(pool: NodePool) -> bool:
    requirements = pool.parsed.template.spec.requirements if pool.parsed else ()
    wanted = (requirement for requirement in requirements if requirement.key == CAPACITY_TYPE_LABEL)
    return any(requirement.operator == "In" and "spot" in requirement.values for requirement in wanted)


def format_units(units: Mapping[str, int]) -> ResourceList:
    return {resource: format_amount(resource, max(amount, 0)) for resource, amount in units.items()}
