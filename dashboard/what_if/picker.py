"""The view model of the question picker: the questions, and the map on which nodes are picked."""

from collections import Counter, defaultdict
from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

from scheduler.analysis.node_tiles import list_tiles
from scheduler.engine.objects import Node
from scheduler.engine.objects.pool_labels import get_pool_name, list_pool_labels
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.objects import list_nodes
from scheduler.engine.volumes.zones import get_zone
from scheduler.reports.node_map import arrange_maps


class _Choice(NamedTuple):
    """`node_field` is the field that the map fills, if the question has one."""

    label: str
    title: str
    node_field: str = ""


_CHOICES = {
    "outage": _Choice("Outage", "Do we survive an outage?", "selector"),
    "drain": _Choice("Drain", "Can we drain or upgrade these nodes?", "selector"),
    "apply": _Choice("Release", "Will this release fit?"),
    "scale-up": _Choice("Add nodes", "How many nodes must we add?", "like"),
    "scale-down": _Choice("Remove nodes", "Which nodes can go?", "selector"),
    "profile": _Choice("Scheduler", "Which scheduler profile should we run?"),
    "compare": _Choice("Two states", "What differs between two branches or moments?"),
}


def build_picker(simulation: Simulation, kind: str) -> dict[str, Any]:
    """Return the context for one kind of question, or for the first if there is no such kind."""
    kind = kind if kind in _CHOICES else next(iter(_CHOICES))
    choice = _CHOICES[kind]
    context: dict[str, Any] = {"choices": _CHOICES, "kind": kind, "choice": choice}
    if choice.node_field:
        nodes = list_nodes(simulation) if choice.node_field == "selector" else []
        context["map"] = arrange_maps(list_tiles(simulation))[0]
        context["map_selectors"] = {
            "zones": _find_selectors(nodes, get_zone, _list_zone_labels),
            "pools": _find_selectors(nodes, get_pool_name, lambda node: list_pool_labels(node.labels)),
        }
    return context


def _list_zone_labels(node: Node) -> list[str]:
    return sorted((key for key in node.labels if key.endswith("kubernetes.io/zone")), reverse=True)


def _find_selectors(
    nodes: Sequence[Node], get_group: Callable[[Node], str], list_labels: Callable[[Node], list[str]]
) -> dict[str, str]:
    """Return a label selector for each row or column of the map, if one matches exactly its nodes."""
    groups, selectors = defaultdict[str, list[Node]](list), dict[str, str]()
    for node in nodes:
        groups[get_group(node)].append(node)
    matches = Counter(label for node in nodes for label in node.labels.items())
    for name, members in groups.items():
        for key in list_labels(members[0]) if name else ():
            if matches[key, name] == len(members) and all(node.labels.get(key) == name for node in members):
                selectors.setdefault(name, f"{key}={name}")
    return selectors
