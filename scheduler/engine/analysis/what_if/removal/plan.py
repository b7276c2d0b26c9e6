"""The nodes that a scale-down removes and adds, and why each of the others stays."""

from collections.abc import Mapping
from dataclasses import dataclass, field

from scheduler.engine.formatting import capitalize
from scheduler.engine.objects import ObjectKey
from scheduler.engine.objects.base import Manifest


@dataclass
class Replacement:
    """A node that Karpenter launches in place of others. `replaces` has the hourly price of each of today's nodes."""

    name: str
    manifests: list[Manifest]
    price: float
    replaces: dict[str, float] = field(default_factory=dict)


@dataclass
class Plan:
    """`nodes` are in the order of their removal. `warned` are the kept nodes that their autoscaler may remove."""

    owners: Mapping[str, ObjectKey]
    nodes: list[str] = field(default_factory=list)
    replacements: list[Replacement] = field(default_factory=list)
    kept: dict[str, str] = field(default_factory=dict)
    warned: set[str] = field(default_factory=set)
    not_checked: list[str] = field(default_factory=list)

    def keep(self, name: str, rule: str) -> None:
        """Note the rule, a clause, by which the node's owner keeps it."""
        owner = self.owners.get(name)
        self.kept[name] = f"{owner[2]} keeps it: {rule}." if owner else f"{capitalize(rule)}."

    def hold(self, name: str, harm: str, *, is_certain: bool = False) -> None:
        """Keep a node because of the harm, a clause, that its removal would do. Its owner has no rule against that."""
        if owner := self.owners.get(name):
            self.kept[name] = f"This plan keeps it, but {owner[2]} {'will' if is_certain else 'may'} remove it: {harm}."
            self.warned.add(name)
        else:
            self.keep(name, harm)

    def drop_kept(self) -> None:
        """Take the kept nodes out of the plan, with each replacement that then saves nothing and its other nodes."""
        for replacement in list(self.replacements):
            held = [name for name in replacement.replaces if name in self.kept]
            rest = {name: price for name, price in replacement.replaces.items() if name not in self.kept}
            if held and sum(rest.values()) <= replacement.price:
                self.replacements.remove(replacement)
                for name in rest:
                    self.hold(name, f"it would be replaced together with {held[0]}, which must stay")
            replacement.replaces = rest
        self.nodes = [name for name in self.nodes if name not in self.kept]
