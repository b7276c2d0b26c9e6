"""Assesses the risk of lowering a pod's requests, against its measured usage if the input has PodMetrics."""

from collections.abc import Iterator

import msgspec

from scheduler.engine.formatting import format_compared, format_resource
from scheduler.engine.framework.fixes.change import Fix, Patch, pod_key
from scheduler.engine.framework.fixes.manifests import apply_puts
from scheduler.engine.framework.fixes.requests import get_request, is_guaranteed, list_containers
from scheduler.engine.objects import Pod
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.values.requests import CPU, EPHEMERAL_STORAGE, MEMORY, pod_requests
from scheduler.fixes.risk_levels import Level, Risk
from scheduler.fixes.usage import Usage, measure_usage

MIN_HEADROOM = 1.25
"""The smallest ratio of a request to the measured usage at which a cut is low risk."""
MAX_BLIND_CUT = 0.5
"""The largest fraction of a request that a fix can cut at medium risk without usage data."""
_CORRECTIONS = {"resource-slip", "unit-slip", "resource-name"}


def assess_cuts(state: Simulation, pod: Pod, fix: Fix) -> Iterator[Risk]:
    """Yield a risk for each request that the fix lowers, in `pod` or in other pods."""
    kinds = set(fix.kind.split("+"))
    if kinds & _CORRECTIONS and "request" not in kinds:
        return
    for edit in fix.edits:
        old = state.cluster.get(*edit.key)
        if isinstance(edit, Patch) and isinstance(old, Pod) and (reduced := find_reduced_requests(old, fix)):
            new, usage = _apply_resources(old, fix), measure_usage(state, old)
            whose = f" of `{old.key}`" if old.node_name and old.key != pod.key else ""
            yield from (_assess_cut(old, new, resource, usage, whose) for resource in reduced)
            if is_guaranteed(old) and not is_guaranteed(new):
                text = f"The QoS class{whose} drops from Guaranteed to Burstable, which is evicted sooner."
                yield Risk(Level.MEDIUM, text)


def find_reduced_requests(pod: Pod, fix: Fix) -> dict[str, int]:
    """Return the new amount of each request that the fix lowers."""
    after = pod_requests(_apply_resources(pod, fix))
    return {name: after.get(name, 0) for name, amount in pod_requests(pod).items() if after.get(name, 0) < amount}


def _apply_resources(pod: Pod, fix: Fix) -> Pod:
    puts = [put for edit in fix.edits if isinstance(edit, Patch) and edit.key == pod_key(pod) for put in edit.puts]
    manifest = apply_puts(msgspec.to_builtins(pod), [put for put in puts if "resources" in put.path])
    return msgspec.convert(manifest | {"status": None}, Pod)  # a running pod's status has its old requests


def _assess_cut(old: Pod, new: Pod, resource: str, usage: Usage, whose: str) -> Risk:
    before, after = pod_requests(old)[resource], pod_requests(new).get(resource, 0)
    share, amounts = 1 - after / before, " to ".join(format_compared(resource, before, after))
    text = f"Cuts the {resource} request{whose} by {min(max(share, 0.01), 0.99):.0%}, from {amounts}."
    if resource not in (CPU, MEMORY, EPHEMERAL_STORAGE):
        return Risk(Level.HIGH, f"{text} The application may need all of them.")
    changed = [
        (container.name, get_request(container, resource))
        for (_, was), (_, container) in zip(list_containers(old), list_containers(new), strict=True)
        if get_request(container, resource) < get_request(was, resource)
    ]
    if not changed or any((name, resource) not in usage for name, _ in changed):
        return Risk(
            Level.HIGH if share > MAX_BLIND_CUT else Level.MEDIUM, f"{text} The input has no usage data for it."
        )
    name, request = max(changed, key=lambda item: usage[item[0], resource] / max(item[1], 1))
    used = usage[name, resource]
    measured = f"Container `{name}` uses {format_resource(resource, used)}"
    if used > request:
        return Risk(Level.HIGH, f"{text} {measured}, more than its new request.")
    level = Level.LOW if used * MIN_HEADROOM <= request else Level.MEDIUM
    return Risk(level, f"{text} {measured} in one sample; check its peaks.")
