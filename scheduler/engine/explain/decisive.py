"""Which refusal tells a pod apart: the one order of reasons for lists, as the page of a pod names its cause."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from scheduler.engine.config.catalogue import DEFAULT_MULTI_POINT
from scheduler.engine.explain.refused import short
from scheduler.engine.explain.why.hindrances import FIT
from scheduler.engine.explain.why.selector import wanted_by
from scheduler.engine.formatting import count
from scheduler.engine.labels import RequiredNodeAffinity
from scheduler.engine.objects import Pod
from scheduler.engine.runtime.diagnosis import Refusal, merged
from scheduler.engine.values.quantity import format_compared
from scheduler.engine.values.requests import pod_requests

CLOSED = {"NodeUnschedulable": "cordoned", "TaintToleration": "tainted"}  # refuse most pods alike
_INSUFFICIENT = "Insufficient "
# No plugin is named for nodes that PreFilter left out; a plugin that is not kube-scheduler's runs after all that are.
_PLACES = {name: place for place, name in enumerate(["", *DEFAULT_MULTI_POINT])}


def decisive_first(refusals: Iterable[Refusal]) -> list[Refusal]:
    """By plugin and reason: the latest filter of the default order first, and of one filter most nodes first.

    A decision knows each node's first refusal only. The latest filter refused every node that reached it, while each
    earlier one let some pass: no other can be the cause by itself.
    """
    return sorted(merged(refusals), key=lambda one: (-_PLACES.get(one.plugin, len(_PLACES)), -one.count))


def in_brief(refusals: Sequence[Refusal], nodes: int, pod: Pod) -> str:
    """`insufficient cpu, asks for 64 (4 of 5 nodes)`; "" without refusals. `refusals`: from `decisive_first`."""
    if not refusals:
        return ""
    first, *rest = refusals
    where = ("all " if first.count == nodes else f"{first.count:,} of ") + count(nodes, "node")
    if first.plugin == "NodeAffinity":
        where = f"no match on {where}"
        if rest and all(one.plugin in CLOSED for one in rest):  # the nodes that it asks for may be just those
            where += f"; the rest are {' or '.join(dict.fromkeys(CLOSED[one.plugin] for one in rest))}"
    return _reason(first, pod) + (f" ({where})" if nodes > 1 else "")


def _reason(refusal: Refusal, pod: Pod) -> str:
    """With what the pod itself says of it."""
    if refusal.plugin == "NodeUnschedulable":
        return CLOSED[refusal.plugin]
    reason = short(refusal.reason)
    if refusal.plugin == FIT and refusal.reason.startswith(_INSUFFICIENT):
        resource = refusal.reason.removeprefix(_INSUFFICIENT)
        amount = pod_requests(pod).get(resource, 0)
        return f"{reason}, asks for {format_compared(resource, amount)[0]}" if amount else reason
    if refusal.plugin == "NodeAffinity":
        asked = wanted_by(RequiredNodeAffinity.of(pod)).text
        return f"asks for {asked.replace('`', '')}" if "`" in asked else reason
    return reason
