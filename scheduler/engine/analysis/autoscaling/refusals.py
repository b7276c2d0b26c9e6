"""Puts a pool's refusal into plain words. Karpenter's own messages often name another obstacle, or another pool."""

from collections.abc import Sequence

from scheduler.engine.formatting import format_compared, join_words, list_some
from scheduler.engine.karpenter.requirements import Conflict
from scheduler.engine.karpenter.results import Limit, Refusal
from scheduler.engine.plugins.taint_toleration import format_taint
from scheduler.engine.state.state import SimulationState

_OF_THE_POD = ("opt-out", "unsupported", "volume-claim")
_MAX_POOLS = 4
_NEAREST_FIRST = ("limit", "not-ready", "offering", "topology", "resources", "reserved", "min-values", "instance-type")


def describe_refusals(state: SimulationState, refusals: Sequence[Refusal]) -> str:
    """Return sentences on why no pool adds a node, starting with the pools that come closest."""
    if not refusals:
        return ""
    if refusals[0].code in _OF_THE_POD and len({refusal.message for refusal in refusals}) == 1:
        return f"Karpenter ignores it: {refusals[0].message.rstrip('.')}."
    ranked = sorted(refusals, key=rank_refusal)
    sentences = [f"NodePool {refusal.pool} {describe_refusal(state, refusal)}." for refusal in ranked[:_MAX_POOLS]]
    if others := ranked[_MAX_POOLS:]:
        sentences.append(f"The other pools do not suit it either ({list_some(refusal.pool for refusal in others)}).")
    return " ".join(sentences)


def rank_refusal(refusal: Refusal) -> int:
    """Return a sort key that puts first the pools that the pod is probably meant for."""
    return _NEAREST_FIRST.index(refusal.code) if refusal.code in _NEAREST_FIRST else len(_NEAREST_FIRST)


def describe_refusal(state: SimulationState, refusal: Refusal) -> str:
    """Return the rest of a sentence that begins with the pool's name."""
    conflicts = join_words([_describe_conflict(conflict) for conflict in refusal.conflicts[:3]])
    match refusal.code:
        case "limit":
            return f"has no room for another suitable node: {join_words(list(map(_describe_limit, refusal.limits)))}"
        case "taint":
            return f"has the taint {list_some(map(format_taint, refusal.taints))}, which the pod does not tolerate"
        case "requirement" | "unknown-label":
            return f"does not match the pod, which needs {conflicts}"
        case "volume":
            return f"does not match the pod's volume, which needs {conflicts}"
        case "topology":
            need = f", which needs {conflicts}" if conflicts else ""
            return f"cannot meet the pod's {refusal.rule or 'topology rule'} by {refusal.key}{need}"
        case "instance-type" | "no-types":
            return f"has no instance type with {conflicts}" if conflicts else "has no instance types"
        case "offering":
            lost = list_some(value for _, value in state.settings.get_autoscaling().unavailable)
            return f"would need a machine that is not available{f' ({lost} has no capacity)' if lost else ''}"
        case "resources":
            requests = ", ".join(f"{amount} {name}" for name, amount in refusal.requests.items() if name != "pods")
            return f"has no instance type with room for {requests}, including DaemonSets"
        case "min-values":
            return f"has too few instance types left for its minValues of {refusal.key}"
        case "not-ready" | "invalid":
            condition = "is not ready" if refusal.code == "not-ready" else "is invalid"
            return f"{condition}: {refusal.message.rstrip('.')}" if refusal.message else condition
    return {
        "static": "has a fixed number of nodes",
        "deleted": "is being deleted",
        "host-port": "runs a DaemonSet that uses the pod's host port",
        "reserved": "waits for a capacity reservation",
    }.get(refusal.code, f"does not take it: {refusal.message}")


def _describe_limit(limit: Limit) -> str:
    used, most = format_compared(limit.resource, limit.used, limit.limit)
    return f"{used} of its {limit.resource} limit of {most} is in use"


def _describe_conflict(conflict: Conflict) -> str:
    if conflict.offered is None:
        return f"{conflict.wanted} (the pool does not define it)"
    return f"{conflict.wanted} (offered: {str(conflict.offered).removeprefix(f'{conflict.key} ')})"
