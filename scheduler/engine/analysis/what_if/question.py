"""A what-if question, and the checks that need no cluster."""

from typing import Any, Literal, get_args

import msgspec

from scheduler.engine.errors import Invalid
from scheduler.engine.labels.text import parse
from scheduler.engine.versions import normalize_version

Kind = Literal["apply", "outage", "drain", "scale-up", "scale-down", "profile"]
KINDS: tuple[Kind, ...] = get_args(Kind)
MAX_SEEDS, MAX_SURGE, MAX_NODE_TYPES, MAX_TEXT = 50, 1_000, 20, 10_000

_COMMON = ("kind", "seeds", "max_steps", "group_by", "unsimulated")
_FIELDS: dict[str, tuple[str, ...]] = {
    "apply": ("release",),
    "outage": ("selector", "nodes", "each"),
    "drain": ("selector", "nodes", "surge", "force", "delete_emptydir_data"),
    "scale-up": ("like", "release"),
    "scale-down": ("selector", "nodes"),
    "profile": ("configuration", "to_version"),
}


class Release(msgspec.Struct, frozen=True, omit_defaults=True):
    """Valid manifests to apply, each with its namespace.

    `others`: the identity of each object of a kind that Podium does not store, with the spec of autoscalers.
    `defaulted`: `Kind/name` of the objects that named no namespace. `unknown_fields`: messages about them.
    """

    objects: list[dict[str, Any]] = []
    others: list[dict[str, Any]] = []
    defaulted: list[str] = []
    unknown_fields: list[str] = []


class Question(msgspec.Struct, frozen=True, omit_defaults=True):
    """docs/what-if.md describes the fields. 0 for `seeds` and `max_steps` chooses them by the size of the cluster.

    `unsimulated`: what was left out when the input was read, such as unknown plugins. It rules out `ok`.
    """

    kind: Kind
    release: Release | None = None
    selector: str = ""
    nodes: tuple[str, ...] = ()
    each: str = ""
    surge: int = 0
    force: bool = False
    delete_emptydir_data: bool = False
    like: tuple[str, ...] = ()
    configuration: dict[str, Any] | None = None
    to_version: str = ""
    seeds: int = 0
    max_steps: int = 0
    group_by: str = ""
    unsimulated: tuple[str, ...] = ()

    @property
    def title(self) -> str:
        nodes = self.selector or ", ".join(self.nodes)
        match self.kind:
            case "apply":
                return "Will this release fit?"
            case "outage":
                return f"Do we survive losing {f'any one {self.each}' if self.each else nodes}?"
            case "drain":
                return f"Can we replace {nodes}, {self.surge} at a time?" if self.surge else f"Can we drain {nodes}?"
            case "scale-up":
                return f"How many nodes like {', '.join(self.like)} must we add?"
            case "scale-down":
                return f"Which nodes of {nodes} can go?" if nodes else "Which nodes can go?"
        targets = ["another profile"] * (self.configuration is not None) + [f"Kubernetes {self.to_version}"]
        return f"What would {' on '.join(targets if self.to_version else targets[:-1])} change?"

    def validate(self) -> None:
        """Raise Invalid, with the field as its path, if the question is incomplete or contradicts itself."""
        for name in msgspec.to_builtins(self).keys() - {*_COMMON, *_FIELDS[self.kind]}:
            if getattr(self, name) != ():
                raise Invalid(
                    f"does not apply to {self.kind}", {"release": "manifest", "configuration": "to"}.get(name, name)
                )
        for name, limit in (("seeds", MAX_SEEDS), ("surge", MAX_SURGE), ("max_steps", 10**9)):
            if not 0 <= getattr(self, name) <= limit:
                raise Invalid(f"must be between 0 and {limit:,}", name)
        for name in ("selector", "each", "group_by"):
            if len(getattr(self, name)) > MAX_TEXT:
                raise Invalid(f"must be no more than {MAX_TEXT:,} characters", name)
        self._validate_targets()
        try:
            if self.selector and not parse(self.selector).requirements:
                raise Invalid("must not be empty")
        except Invalid as error:
            raise Invalid(str(error), "selector") from None
        try:
            if self.to_version:
                normalize_version(self.to_version)
        except Invalid as error:
            raise error.under("to_version") from None

    def _validate_targets(self) -> None:
        targets = sum(map(bool, (self.selector, self.nodes, self.each)))
        if targets > 1 or (not targets and self.kind in ("outage", "drain")):
            choices = "a selector, node names or a label" if self.kind == "outage" else "a selector or node names"
            raise Invalid(f"specify exactly one of {choices}", "selector")
        if self.kind == "apply" and self.release is None:
            raise Invalid("a manifest is required", "manifest")
        if self.kind == "scale-up" and not 1 <= len(self.like) <= MAX_NODE_TYPES:
            raise Invalid(f"name between 1 and {MAX_NODE_TYPES} nodes to copy", "like")
        if self.kind == "profile" and self.configuration is None and not self.to_version:
            raise Invalid("specify a scheduler configuration, a version or both", "to")
