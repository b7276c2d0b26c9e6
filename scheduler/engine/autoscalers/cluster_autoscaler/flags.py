"""Reads cluster-autoscaler's flags from its Deployment, over the defaults of its version and of the provider."""

import re
from collections import defaultdict
from functools import cached_property

from scheduler.engine.autoscalers.presence import list_own_containers, list_own_pods
from scheduler.engine.clock import duration_us
from scheduler.engine.objects.base import read_field
from scheduler.engine.objects.placeholders import is_placeholder
from scheduler.engine.objects.providers import Provider, identify_host
from scheduler.engine.state.objects import list_nodes
from scheduler.engine.state.state import SimulationState
from scheduler.engine.state.work import CLUSTER_AUTOSCALER
from scheduler.engine.versions import Behavior, find_newest_version, get_behavior

EXPENDABLE_BELOW = -10
CUTOFF = "expendable-pods-priority-cutoff"
_FLAG = re.compile(r"(?<![^\s\"'])--([a-z-]+)(?:(?:=| (?!--|\\))[\"']?([^\s\"';]*))?")
_NUMBER = re.compile(r"-?(?:[0-9]{1,15}\.?[0-9]{0,9}|\.[0-9]{1,9})")
_RANGE = re.compile(r"([0-9]{1,15}):([0-9]{1,15})")


class Flags:
    """The flags by name, without dashes. A value that is missing or cannot be read gives the default."""

    def __init__(self, state: SimulationState) -> None:
        self._state = state
        self._containers = [container for _, container in list_own_containers(state, CLUSTER_AUTOSCALER)]
        parts = (container.get(key) for container in self._containers for key in ("command", "args"))
        self.command_line = " ".join(word for part in parts for word in read_field(part, list[str], []))
        self.given = defaultdict[str, list[str]](list)
        for name, value in _FLAG.findall(self.command_line):
            self.given[name].append(value)

    @property
    def are_hidden(self) -> bool:
        """Whether the input has the Deployment without its arguments, as after redaction."""
        return bool(self._containers) and not self.given

    @property
    def are_masked(self) -> bool:
        """Whether they are hidden only from the user who asks."""
        return is_placeholder(self.command_line)

    @cached_property
    def host(self) -> Provider | None:
        """The provider that runs the autoscaler with defaults of its own, unless the cluster has its own copy."""
        providers = map(identify_host, () if self._containers else list_nodes(self._state))
        host = next((provider for provider in providers if provider and provider.autoscaler_flags), None)
        return None if host and list_own_pods(self._state, CLUSTER_AUTOSCALER) else host

    @cached_property
    def behavior(self) -> Behavior:
        """That of the image's version, or else of the cluster's."""
        images = (str(container.get("image")) for container in self._containers)
        version = find_newest_version(image.partition("@")[0].rpartition(":")[2] for image in images)
        return get_behavior(version) if version else self._state.settings.behavior

    @cached_property
    def cutoff(self) -> int:
        """The lowest priority of a pod that gets a node."""
        return int(self.read_number(CUTOFF, EXPENDABLE_BELOW))

    def list_values(self, *names: str) -> list[str]:
        return [value for name in names for value in self.given.get(name, ())]

    def read_text(self, name: str) -> str:
        if name in self.given:
            return self.given[name][-1]
        return self.host.autoscaler_flags.get(name, "") if self.host else ""

    def read_switch(self, name: str, default: bool = False) -> bool:
        text = self.read_text(name).lower()
        return text not in ("false", "f", "0") if text or name in self.given else default

    def read_number(self, name: str, default: float) -> float:
        return float(text) if _NUMBER.fullmatch(text := self.read_text(name)) else default

    def read_duration_us(self, name: str, default: int) -> int:
        text = self.read_text(name)
        return duration_us(text) or (0 if text.startswith("0") else default)

    def read_range(self, name: str) -> tuple[int, int] | None:
        return (int(found[1]), int(found[2])) if (found := _RANGE.fullmatch(self.read_text(name))) else None

    def list_variables(self, *prefixes: str) -> list[str]:
        """Return the flags that start with one of these texts, and whose values come from the environment."""
        return [name for name in self.given if name.startswith(prefixes) and "$" in self.read_text(name)]


def read_command_line(state: SimulationState) -> str:
    """Return the command and arguments in the autoscaler's Deployment. The engine does not keep those of pods."""
    return Flags(state).command_line
