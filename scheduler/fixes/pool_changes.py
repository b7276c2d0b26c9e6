"""Fixes that change a NodePool: raise its limits, widen its requirements, define a label, or use another node class."""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence

from msgspec import to_builtins
from msgspec.structs import replace

from scheduler.analysis.autoscaling.pool_answers import PoolForecast
from scheduler.analysis.autoscaling.pool_rows import get_pool_key, lift_limits
from scheduler.analysis.autoscaling.refusals import list_label_conflicts
from scheduler.analysis.autoscaling.unseen_types import UNSEEN
from scheduler.engine.autoscalers.karpenter.labels import ALIASES, is_restricted, is_well_known
from scheduler.engine.autoscalers.karpenter.node_pools import CLASS_NOT_FOUND, list_pools
from scheduler.engine.autoscalers.karpenter.provisioning import measure_pool_usage, plan_provisioning
from scheduler.engine.autoscalers.karpenter.requirements import Requirement, merge, read_conditions, read_requirement
from scheduler.engine.autoscalers.karpenter.resources import NODES, read_units
from scheduler.engine.autoscalers.karpenter.results import PlannedClaim
from scheduler.engine.formatting import format_amount, is_bytes, join_words, list_names
from scheduler.engine.framework.fixes.change import Aim, Effort, Fix, Patch, Path, Put
from scheduler.engine.framework.fixes.manifests import apply_puts
from scheduler.engine.framework.fixes.selectors import is_managed_label
from scheduler.engine.framework.fixes.typos import find_intended
from scheduler.engine.objects import Pod, kind_of
from scheduler.engine.objects.karpenter import CAPACITY_TYPE_LABEL, POOL_LABEL, NodeClass, NodePool, NodeRequirement
from scheduler.engine.state.objects import list_nodes
from scheduler.engine.state.state import SimulationState
from scheduler.engine.values.requests import CPU, pod_requests
from scheduler.engine.volumes.zones import ZONE

LIMITS: Path = ("spec", "limits")
LABELS: Path = ("spec", "template", "metadata", "labels")
REQUIREMENTS: Path = ("spec", "template", "spec", "requirements")
NODE_CLASS: Path = ("spec", "template", "spec", "nodeClassRef", "name")
PLATFORM_LABELS = ("kubernetes.io/arch", "kubernetes.io/os")


def _build_fix(kind: str, title: str, pool: NodePool, puts: Sequence[Put], note: str = "") -> Fix:
    return Fix(kind, title, (Patch(get_pool_key(pool.name), tuple(puts)),), Effort.NODE, note=note, aim=Aim.CAUSE)


def measure_need(forecast: PoolForecast, pool: NodePool) -> Counter[str]:
    """Return the capacity that the pool would add for the Pending pods if it had no limits."""
    pools = [lift_limits(other) if other.name == pool.name else other for other in forecast.pools.values()]
    needed = Counter[str]()
    for claim in PoolForecast(forecast.before, pools, forecast.pods, forecast.options).claims:
        if claim.pool == pool.name:
            needed.update({**read_units(claim.instance_types[0].capacity), NODES: 1})
    return needed


def estimate_need(pods: Sequence[Pod]) -> Counter[str]:
    """Return a capacity for pods whose machines are unknown: twice their requests, and a node each."""
    needed = Counter({NODES: len(pods)})
    for pod in pods:
        needed.update({name: 2 * amount for name, amount in pod_requests(pod).items()})
    return needed


def suggest_higher_limits(state: SimulationState, pool: NodePool, needed: Mapping[str, int]) -> Iterator[Fix]:
    """Yield a fix that raises each limit which leaves no room for `needed` more."""
    reported, raised = read_units(pool.parsed_status.resources), {}
    for limit in measure_pool_usage(state, pool):
        name, total = limit.resource, max(limit.used, reported.get(limit.resource, 0)) + needed.get(limit.resource, 0)
        if total > limit.limit:
            unit = 1000 if name == CPU else 2**30 if is_bytes(name) else 1
            raised[name] = format_amount(name, -(-total // unit) * unit)
    if raised:
        names, amounts = join_words(list(raised)), join_words([f"**{amount}**" for amount in raised.values()])
        title = f"Raise the {names} limit{'s' * (len(raised) > 1)} of NodePool `{pool.name}` to {amounts}"
        yield _build_fix("pool-limit", title, pool, [Put((*LIMITS, name), amount) for name, amount in raised.items()])


def suggest_node_class(state: SimulationState, pool: NodePool) -> Iterator[Fix]:
    """Yield a fix for a pool whose node class does not exist: a ready one with a similar name, or the most used."""
    condition = pool.get_condition("NodeClassReady")
    if pool.parsed is None or condition is None or condition.reason != CLASS_NOT_FOUND:
        return
    reference = pool.parsed.template.spec.node_class_ref
    classes = (found for found in state.objects(kind_of(f"{reference.group}/v1", reference.kind)))
    names = sorted(
        found.name
        for found in classes
        if isinstance(found, NodeClass)
        and not found.metadata.deletion_timestamp
        and ((ready := found.get_condition("Ready")) is None or ready.status == "True")
    )
    uses = Counter(other.parsed.template.spec.node_class_ref.name for other in list_pools(state) if other.parsed)
    if name := find_intended(reference.name, names) or max(names, key=uses.__getitem__, default=None):
        title = f"Point NodePool `{pool.name}` to {reference.kind} `{name}`"
        yield _build_fix("pool-class", title, pool, [Put(NODE_CLASS, name)])


def is_meant_for_others(state: SimulationState, pool: NodePool, pod: Pod) -> bool:
    """Return whether the pod requires a label that the pool lacks, and that marks nodes which are not its own."""
    missing = [conflict.wanted for conflict in list_label_conflicts(pool, pod) if conflict.offered is None]
    others = (node.labels for node in list_nodes(state) if node.labels.get(POOL_LABEL) != pool.name)
    return bool(missing) and any(
        all(wanted.key in labels and wanted.allows(labels[wanted.key]) for wanted in missing) for labels in others
    )


def suggest_labels(state: SimulationState, pool: NodePool, pod: Pod) -> Iterator[Fix]:
    """Yield a fix that gives the pool's nodes the labels which the pod requires and the pool does not define."""
    missing = [conflict.wanted for conflict in list_label_conflicts(pool, pod) if conflict.offered is None]
    labels = {wanted.key: min(wanted.values) for wanted in missing if not wanted.is_open}
    is_possible = len(labels) == len(missing) and not any(is_restricted(key) or is_managed_label(key) for key in labels)
    if labels and is_possible and not is_meant_for_others(state, pool, pod):
        texts = join_words([f"`{key}={value}`" for key, value in labels.items()])
        puts = [Put((*LABELS, key), value) for key, value in labels.items()]
        note = "A separate NodePool with this label would leave the present nodes alone."
        yield _build_fix("pool-label", f"Label the nodes of NodePool `{pool.name}` with {texts}", pool, puts, note)


def suggest_wider_requirements(forecast: PoolForecast, pool: NodePool, pod: Pod) -> Iterator[Fix]:
    """Yield a fix that admits the suitable machine which breaks the fewest of the pool's requirements.

    If one breaks none, only `minValues` is in the way, and is lowered.
    """
    entries = pool.parsed.template.spec.requirements if pool.parsed else ()
    if not entries or (claim := _plan_without_requirements(forecast, pool, pod)) is None:
        return
    added = min(_list_additions(entries, claim), key=_rate_additions, default={})
    if UNSEEN in added.values():
        return
    new = [_admit_value(entry, added.get(ALIASES.get(entry.key, entry.key))) for entry in entries]
    if added:
        title = f"Allow {list_names(f'{key}={value}' for key, value in added.items())} in NodePool `{pool.name}`"
    else:
        new = _lower_min_values(entries, claim)
        lowered = [f"`{entry.key}` to **{entry.min_values}**" for entry in new if entry not in entries]
        title = f"Lower minValues of {join_words(lowered)} in NodePool `{pool.name}`"
    if new != list(entries):
        yield _build_fix("pool-requirement", title, pool, [Put(REQUIREMENTS, _encode(new))])


def _encode(entries: Sequence[NodeRequirement]) -> list[object]:
    return [to_builtins(entry) | ({"values": list(entry.values)} if entry.values else {}) for entry in entries]


def _plan_without_requirements(forecast: PoolForecast, pool: NodePool, pod: Pod) -> PlannedClaim | None:
    """Return the claim that the pod would get if the pool had no limits, and allowed any value of each label."""
    assert pool.parsed is not None
    keys = {entry.key for entry in pool.parsed.template.spec.requirements if not is_well_known(entry.key)}
    entries = _encode([NodeRequirement(key, "Exists") for key in sorted(keys - ALIASES.keys())])
    unbounded = lift_limits(pool)
    opened = replace(unbounded, spec=apply_puts(unbounded.spec, [Put(REQUIREMENTS[1:], entries)]))
    for types in (forecast.types[pool.name], forecast.list_possible_types(opened, pod)):
        for claim in plan_provisioning(
            forecast.before, [opened], {pool.name: types}, pods=[pod], options=forecast.options
        ).claims:
            return claim
    return None


def _list_additions(entries: Sequence[NodeRequirement], claim: PlannedClaim) -> Iterator[dict[str, str]]:
    """Yield, for each machine that the claim allows, cheapest type first, its labels that the entries rule out."""
    allowed, needed = merge({}, read_conditions(entries)), merge({}, read_conditions(claim.spec.requirements))

    def find_addition(requirement: Requirement, values: Sequence[str] | None) -> str | None:
        wanted = needed.get(requirement.key)
        values = sorted(wanted.values) if values is None and wanted and not wanted.is_open else values or ()
        possible = [value for value in values if wanted is None or wanted.allows(value)]
        return possible[0] if possible and not any(map(requirement.allows, possible)) else None

    for instance_type in claim.instance_types:
        for offering in (offering for offering in instance_type.offerings if offering.available):
            market = {ZONE: offering.zone, CAPACITY_TYPE_LABEL: offering.capacity_type}
            if all(key not in needed or needed[key].allows(value) for key, value in market.items()):
                labels = instance_type.requirements | {key: (value,) for key, value in market.items()}
                found = ((key, find_addition(requirement, labels.get(key))) for key, requirement in allowed.items())
                yield {key: value for key, value in found if value is not None}


def _rate_additions(added: Mapping[str, str]) -> tuple[bool, bool, int]:
    """Another platform needs other images, and spot machines are interrupted, so both come last."""
    return any(key in PLATFORM_LABELS for key in added), added.get(CAPACITY_TYPE_LABEL) == "spot", len(added)


def _admit_value(entry: NodeRequirement, value: str | None) -> NodeRequirement:
    """Return the entry, widened just enough to allow the value."""
    if value is None or read_requirement(entry).allows(value):
        return entry
    if entry.operator == "In":
        return replace(entry, values=(*entry.values, value))
    if entry.operator == "NotIn" and (rest := tuple(other for other in entry.values if other != value)):
        return replace(entry, values=rest)
    offset = {"Gt": -1, "Gte": 0, "Lt": 1, "Lte": 0}.get(entry.operator)
    if offset is not None and value.isdecimal() and int(value) + offset >= 0:
        return replace(entry, values=(str(int(value) + offset),))
    return replace(entry, operator="Exists", values=())


def _lower_min_values(entries: Sequence[NodeRequirement], claim: PlannedClaim) -> list[NodeRequirement]:
    allowed = merge(merge({}, read_conditions(entries)), read_conditions(claim.spec.requirements)).values()
    types = [
        found.requirements
        for found in claim.instance_types
        if all(
            any(map(rule.allows, found.requirements[rule.key])) for rule in allowed if found.requirements.get(rule.key)
        )
    ]
    counts = {
        rule.key: len({value for labels in types for value in labels.get(rule.key, ()) if rule.allows(value)})
        for rule in allowed
    }
    return [
        replace(entry, min_values=found) if 0 < (found := counts.get(entry.key, 0)) < (entry.min_values or 0) else entry
        for entry in entries
    ]
