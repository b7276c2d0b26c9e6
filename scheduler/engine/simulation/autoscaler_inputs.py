"""What a user tells Podium about node autoscalers, because no Kubernetes API shows it."""

import re
from collections.abc import Iterable, Sequence

import msgspec

from scheduler.engine.autoscalers.cluster_autoscaler.expanders import compile_pattern
from scheduler.engine.autoscalers.karpenter.instance_types import build_catalog_manifest, get_supplied_catalog
from scheduler.engine.clock import SECOND_US
from scheduler.engine.commands import AddObject, ChangeProfile, Command, UpdateObject
from scheduler.engine.errors import Invalid
from scheduler.engine.objects.karpenter import (
    CATALOG_KIND,
    CatalogSpec,
)
from scheduler.engine.settings import Autoscaling, NodeGroupSize, Settings
from scheduler.engine.state.state import SimulationState

MAX_NODE_GROUPS, MAX_GROUP_SIZE = 1_000, 100_000
MAX_LAUNCH_US = 3600 * SECOND_US
GROUP_NAME = re.compile(r"[!-+\--~]{1,500}")  # printable, without a comma: the cloud's name may be a URL
_SIZES = re.compile(r"(.*):([0-9]{1,9}):([0-9]{1,9})")


class AutoscalerInputs(msgspec.Struct, frozen=True):
    """`instance_types` replace the supplied catalogue, and `node_groups` the groups of their names."""

    instance_types: CatalogSpec | None = None
    node_groups: tuple[NodeGroupSize, ...] = ()
    no_autoscaler: bool = False

    def change_settings(self, settings: Settings) -> Settings:
        groups = merge_node_groups(self.node_groups, settings.get_autoscaling().node_groups)
        return settings.change_autoscaling(node_groups=groups, **({"mode": "off"} if self.no_autoscaler else {}))


def build_autoscaler_commands(state: SimulationState, inputs: AutoscalerInputs) -> list[Command]:
    """Return the commands that give a cluster these inputs. There are none if it has them already."""
    commands: list[Command] = []
    if (settings := inputs.change_settings(state.settings)) != state.settings:
        commands.append(ChangeProfile(state.configuration, msgspec.to_builtins(settings)))
    if inputs.instance_types and (old := get_supplied_catalog(state)) != inputs.instance_types:
        commands.append(
            (UpdateObject if old else AddObject)(CATALOG_KIND, build_catalog_manifest(inputs.instance_types))
        )
    return commands


def parse_node_groups(texts: Iterable[str]) -> tuple[NodeGroupSize, ...]:
    """Parse values such as `general:1:10`. Raises `Invalid` with the path `node_groups`."""
    groups: dict[str, NodeGroupSize] = {}
    for text in texts:
        found = _SIZES.fullmatch(text)
        if not found or not GROUP_NAME.fullmatch(found[1]):
            raise Invalid(f"expected NAME:MIN:MAX, such as general:1:10, got {text[:100]!r}", "node_groups")
        group = NodeGroupSize(found[1], int(found[2]), int(found[3]))
        if not group.min_size <= group.max_size <= MAX_GROUP_SIZE:
            raise Invalid(f"{group.name}: MAX must be at least MIN, and at most {MAX_GROUP_SIZE:,}", "node_groups")
        if groups.setdefault(group.name, group) != group:
            raise Invalid(f"{group.name} is given twice", "node_groups")
        if len(groups) > MAX_NODE_GROUPS:
            raise Invalid(f"must be no more than {MAX_NODE_GROUPS:,} groups", "node_groups")
    return tuple(groups.values())


def format_node_group(group: NodeGroupSize) -> str:
    return f"{group.name}:{group.min_size}:{group.max_size}"


def merge_node_groups(new: Iterable[NodeGroupSize], old: Iterable[NodeGroupSize]) -> tuple[NodeGroupSize, ...]:
    """Return the new groups, then the old ones of other names. New sizes do not end a reported failure."""
    rest = {group.name: group for group in old}
    merged = []
    for group in new:
        replaced = rest.pop(group.name, group)
        merged.append(group if group.source else msgspec.structs.replace(group, failure=replaced.failure))
    return (*merged, *rest.values())


def validate_autoscaling(given: Autoscaling) -> None:
    """Raise `Invalid`, with the field as its path, for settings that are out of bounds."""
    if not 0 <= given.launch_us <= MAX_LAUNCH_US:
        raise Invalid("must be between 0 and 1 hour", "launch_us")
    parse_node_groups(map(format_node_group, given.node_groups))
    validate_priorities(given.priorities, "priorities")


def validate_priorities(priorities: Sequence[tuple[int, str]], path: str = "") -> None:
    if len(priorities) > MAX_NODE_GROUPS:
        raise Invalid(f"has more than {MAX_NODE_GROUPS:,} patterns", path)
    for priority, pattern in priorities:
        if abs(priority) >= 2**53 or len(pattern) > 500 or not pattern.isprintable() or not compile_pattern(pattern):
            raise Invalid("has a priority or a pattern that is invalid or too long", path)
