"""A scheduler profile: the plugins at each extension point, their weights and their arguments."""

from __future__ import annotations

from typing import Any

import msgspec

from scheduler.engine.versions import DEFAULT_BEHAVIOR, Behavior


class Profile(msgspec.Struct, frozen=True):
    """One scheduler. `plugins` and `weights` are in effective order; `arguments` are plain data per plugin.

    `faults`: what a recorded profile asks for and cannot have any more, by algorithm. It must not schedule with any.
    """

    scheduler_name: str
    plugins: dict[str, tuple[str, ...]]
    weights: dict[str, int]
    arguments: dict[str, dict[str, Any]] = {}
    percentage_of_nodes_to_score: int = 0
    faults: dict[str, str] = {}
    behavior: Behavior = DEFAULT_BEHAVIOR

    def enabled(self, point: str) -> tuple[str, ...]:
        """Names of the plugins at an extension point (`filter`, `preScore`, …) in the order in which they run."""
        return self.plugins[point]

    def weight(self, name: str) -> int:
        """The score weight of a plugin; 0 if it does not score."""
        return self.weights.get(name, 0)

    def args(self, name: str) -> dict[str, Any]:
        """The plugin's arguments with all defaults filled in, as in `<Plugin>Args`; {} if it has none."""
        return self.arguments.get(name, {})
