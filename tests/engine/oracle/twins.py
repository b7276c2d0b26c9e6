"""Finds each plugin's simple implementation, and asks the filters among them."""

from importlib import import_module
from pathlib import Path
from typing import Any

from scheduler.engine import plugins
from scheduler.engine.objects import Node, Pod
from scheduler.engine.profile import Profiles
from tests.engine.oracle.world import Refusal, World

PROFILE = Profiles.default().first
HERE = Path(__file__).parent
TWINS = {
    name: import_module(f"tests.engine.oracle.{plugin.__module__.rpartition('.')[2]}")
    for name, plugin in plugins.registry().items()
    if (HERE / f"{plugin.__module__.rpartition('.')[2]}.py").exists()
}
FILTERS = [name for name in PROFILE.enabled("filter") if hasattr(TWINS.get(name), "refusal")]


def world_of(objects: list[Any], order: list[str]) -> World:
    nodes = {one.name: one for one in objects if isinstance(one, Node)}
    world = World([nodes[name] for name in order])
    for one in objects:
        if isinstance(one, Pod):
            world.pods.setdefault(one.node_name, []).append(one)
        elif type(one).__name__ == "Namespace":
            world.namespaces[one.name] = one.labels
        else:
            key = f"{one.namespace}/{one.name}" if one.namespace else one.name
            world.others.setdefault(type(one).__name__, {})[key] = one
    return world


def told(world: World, pod: Pod, node: Node) -> dict[str, Refusal]:
    found = {name: TWINS[name].refusal(world, pod, node) for name in FILTERS}
    return {name: refusal for name, refusal in found.items() if refusal is not None}
