"""Summarises in a short phrase why each subset of a UnitedDeployment has its replica count."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from scheduler.engine.formatting import count
from scheduler.engine.objects.uniteddeployment import Subset, UnitedDeployment
from scheduler.engine.uniteddeployment.allocation import UNLIMITED, Allocation, AllocationError, AllocationStep
from scheduler.engine.uniteddeployment.allocators import allocate
from scheduler.engine.uniteddeployment.numbers import format_replicas, parse_percentage, parse_replicas_or
from scheduler.engine.uniteddeployment.state import ExistingSubset, Schedulability


def summarize_allocation(
    ud: UnitedDeployment,
    allocation: Allocation,
    existing: Mapping[str, ExistingSubset],
    detected: Mapping[str, Schedulability],
) -> dict[str, str]:
    """Return, by subset name, a short phrase (without a full stop) that explains the subset's replica count.

    `existing` and `detected` are the inputs that the allocator received.
    """
    without_pods = _allocate_without_pods(ud)
    own: dict[str, dict[str, AllocationStep]] = {one.name: {} for one in ud.subsets}
    for step in allocation.steps:
        own[step.subset][step.rule] = step
    shares = [step.given for step in allocation.steps if step.rule == "rest"]
    found = {}
    for one in ud.subsets:
        held, state = existing.get(one.name), detected.get(one.name, Schedulability())
        number = allocation.replicas[one.name]
        adapted = _describe_adaptive(one, ud, number, without_pods, held, state)
        found[one.name] = adapted or _describe_from_spec(one, ud, number, own[one.name], shares)
    return found


def _allocate_without_pods(ud: UnitedDeployment) -> Mapping[str, int]:
    """Return the replicas per subset that an adaptive allocation would give with no existing pods, for comparison."""
    try:
        return allocate(ud, {}, {}).replicas if ud.adaptive else {}
    except AllocationError:
        return {}


def _describe_adaptive(
    subset: Subset,
    ud: UnitedDeployment,
    number: int,
    without_pods: Mapping[str, int],
    held: ExistingSubset | None,
    state: Schedulability,
) -> str:
    """Return the reason for a subset's replica count if its existing pods decided the count, or else ""."""
    if held is None or not ud.adaptive:
        return ""
    if ud.reserves:
        if not state.reserved_pods:
            return ""
        keeps = f"keeps its current {number}" if number == held.spec_replicas else f"gets {number}"
        return f"unschedulable: {keeps}, {state.reserved_pods} of them reserved and temporarily replaced"
    if state.unschedulable and number != without_pods.get(subset.name):
        ready = count(held.ready_replicas, "ready pod")
        if number > held.ready_replicas:
            return f"unschedulable, but minReplicas is {number}"
        return f"unschedulable: limited to its {ready}" if number == held.ready_replicas else ""
    kept = min(held.ready_replicas, parse_replicas_or(subset.max_replicas, ud.spec.replicas or 0, UNLIMITED))
    if number == kept and number > without_pods.get(subset.name, number):
        return f"keeps its {count(number, 'ready pod')}; the spec alone would give it {without_pods[subset.name]}"
    if number == kept == without_pods.get(subset.name) and number > parse_replicas_or(
        subset.min_replicas, ud.spec.replicas or 0, 0
    ):
        return f"keeps its {count(number, 'ready pod')}, {_describe_ready_count(subset, ud, number)}"
    return ""


def _describe_ready_count(subset: Subset, ud: UnitedDeployment, number: int) -> str:
    """Return a phrase that says whether a count of ready pods equals the subset's maximum or just a new allocation."""
    if number == parse_replicas_or(subset.max_replicas, ud.spec.replicas or 0, UNLIMITED):
        return "its maximum"
    return "the same as a new allocation"


def _describe_from_spec(
    subset: Subset, ud: UnitedDeployment, number: int, own: Mapping[str, AllocationStep], shares: Sequence[int]
) -> str:
    """Return the reason for a replica count that follows from the subset's spec alone.

    `own` holds the subset's allocation steps by rule, and `shares` the counts of all subsets that share the remainder.
    """
    total = ud.spec.replicas or 0
    if "replicas" in own:
        is_number = parse_percentage(subset.replicas) is None
        return f"fixed at {subset.replicas if is_number else format_replicas(subset.replicas, total)}"
    if "rest" in own:
        return _describe_share(number, shares)
    least = parse_replicas_or(subset.min_replicas, total, 0)
    if subset.max_replicas is not None and number == parse_replicas_or(subset.max_replicas, total, UNLIMITED):
        return f"at maxReplicas ({subset.max_replicas})"
    if not number:
        return "no replicas remained"
    if number < least:
        return f"below minReplicas ({subset.min_replicas}): no replicas remained"
    if number == least:
        return f"at minReplicas ({subset.min_replicas}): no replicas remained"
    return "all remaining replicas (no maxReplicas)" if subset.max_replicas is None else _describe_below_maximum(subset)


def _describe_below_maximum(subset: Subset) -> str:
    return f"all remaining replicas, below maxReplicas ({subset.max_replicas})"


def _describe_share(number: int, shares: Sequence[int]) -> str:
    if len(shares) == 1:
        return "all remaining replicas"
    each, over = divmod(sum(shares), len(shares))
    share = f"an even share of {sum(shares)} over {count(len(shares), 'subset')}"
    if number == each:
        return share
    return f"{share} ({each}), and {'the one' if over == 1 else f'one of the {over}'} left over"
