"""Say what the label fields of an unsaved form match. Each row is read alone, so the form may be incomplete."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cached_property

import msgspec
from django.core.exceptions import ValidationError

from scheduler.admin.editing.forms import ManifestForm
from scheduler.admin.form_fields.columns import ListRows, NodeLabelRows
from scheduler.admin.form_fields.placement import PlacementForm
from scheduler.admin.form_fields.rows import Row
from scheduler.admin.form_fields.rule_rows import NodeAffinityRows, PodAffinityRows, TopologyRows
from scheduler.admin.form_fields.subsets import SubsetRows
from scheduler.admin.form_fields.suggestions import list_active_pods
from scheduler.engine import labels
from scheduler.engine.errors import Invalid
from scheduler.engine.formatting import count
from scheduler.engine.objects import Node, Pod, Toleration
from scheduler.engine.objects.base import Manifest
from scheduler.engine.objects.nested import get_path
from scheduler.engine.objects.nodes import name_closure
from scheduler.engine.objects.selectors import NodeSelectorTerm, PodAffinityTerm
from scheduler.engine.state.node_drafts import describe_unusable
from scheduler.engine.state.objects import list_nodes
from scheduler.engine.state.state import SimulationState
from scheduler.engine.values.taints import first_untolerated

_MALFORMED = (ValidationError, Invalid, msgspec.ValidationError)


@dataclass(frozen=True)
class _Match:
    """A line under a field, or under its `row` (counted without blank rows), with the names of the nodes to outline."""

    text: str
    note: str = ""
    is_warning: bool = False
    nodes: Sequence[str] = ()
    row: int | None = None


def list_matches(state: SimulationState, form: ManifestForm) -> dict[str, list[_Match]]:
    """Return the lines to show for a bound form, by field name."""
    matcher, matches = _Matcher(state, form), {}
    for name in form.parts.keys() & form.fields.keys():
        try:
            matches[name] = list(matcher.match_field(name))
        except _MALFORMED:
            matches[name] = []  # saving reports the error
    return matches


class _Matcher:
    def __init__(self, state: SimulationState, form: ManifestForm) -> None:
        self.state, self.form, self.nodes = state, form, list_nodes(state)

    def match_field(self, name: str) -> Iterator[_Match]:
        field = self.form.fields[name]
        if name == "node_selector" and self.selector.requirements:
            yield self._describe_nodes([node for node in self.nodes if self.selector.matches(node.labels)])
        elif name == "allocatable":
            status = {part: self.form.read_rows(part) for part in ("allocatable", "capacity")}
            amounts = msgspec.convert(status, dict[str, dict[str, str | float] | None])
            if warning := describe_unusable({"status": amounts}):
                yield _Match(warning, is_warning=True)
        elif isinstance(field, NodeLabelRows):
            yield from (replace(self._match_label(row), row=at) for at, row in enumerate(self.form[name].value()))
        elif isinstance(field, SubsetRows | NodeAffinityRows | TopologyRows) and isinstance(self.form, PlacementForm):
            self.form.prepare_field(name)
            before = field.list_entries(get_path(self.form.shown or {}, self.form.parts[name]))
            for at, row in enumerate(self.form[name].value()):
                try:
                    yield replace(self._match_entry(field, field.read_row(at, row, before)), row=at)
                except _MALFORMED as error:
                    text = error.messages[0] if isinstance(error, ValidationError) else str(error)
                    yield _Match("Incomplete", text, is_warning=True, row=at)

    @cached_property
    def selector(self) -> labels.Selector:
        return labels.map_selector(msgspec.convert(self.form.read_rows("node_selector") or {}, dict[str, str]))

    @cached_property
    def pods(self) -> list[Pod]:
        return list_active_pods(self.state, self.form.read_namespace())

    def _match_label(self, row: Row) -> _Match:
        selector = labels.map_selector({row["key"].strip(): row["value"].strip()})
        names = [node.name for node in self.nodes if selector.matches(node.labels)]
        is_unusual = bool(self.nodes) and not names
        return _Match(f"On {count(len(names), 'node')}" if names else "On no node yet", "", is_unusual, names)

    def _match_entry(self, field: ListRows, entry: Manifest) -> _Match:
        if isinstance(field, TopologyRows):
            return self._match_topology(field.get_term(entry) if isinstance(field, PodAffinityRows) else entry)
        is_subset = not isinstance(field, NodeAffinityRows)
        given = msgspec.convert(entry.get("nodeSelectorTerm" if is_subset else "preference") or {}, NodeSelectorTerm)
        term = labels.node_term(NodeSelectorTerm(given.match_expressions) if is_subset else given)  # as OpenKruise does
        if term.error:
            raise Invalid(term.error)
        is_void = not (is_subset or given.match_expressions or given.match_fields)
        nodes = [] if is_void else [node for node in self.nodes if term.matches(node.name, node.labels)]
        return self._describe_nodes(nodes, entry)

    def _describe_nodes(self, nodes: list[Node], entry: Manifest | None = None) -> _Match:
        """Count matching nodes, and those of them that the form's node selector or a taint rules out."""
        if not self.nodes:
            return _Match("The cluster has no nodes yet")
        usable = [node for node in nodes if not node.spec.unschedulable]
        names, closed = [node.name for node in usable], len(nodes) - len(usable)
        closure = " or ".join(sorted(set(map(name_closure, nodes)) - {""}))
        if not usable:
            text = f"Matches only {count(closed, f'{closure} node')}" if nodes else "Matches no node"
            return _Match(text, is_warning=True)
        notes = [f"{closed:,} more {'is' if closed == 1 else 'are'} {closure}"] if closed else []
        if not (entry or {}).get("patch"):  # a subset's patch can replace both the selector and the tolerations
            lists = (self.form.read_rows("tolerations"), (entry or {}).get("tolerations"))
            tolerations = [item for items in lists for item in msgspec.convert(items or [], list[Toleration])]
            selected = [node for node in usable if self.selector.matches(node.labels)]
            usable = [node for node in selected if not first_untolerated(node.taints, tolerations)]
            if excluded := len(names) - len(selected):
                notes.append(f"the node selector excludes {excluded:,}")
            if tainted := len(selected) - len(usable):
                notes.append(f"{tainted:,} {'has' if tainted == 1 else 'have'} a taint with no toleration here")
        return _Match(f"Matches {count(len(names), 'node')}", "; ".join(notes), not usable, names)

    def _match_topology(self, rule: Manifest) -> _Match:
        term = msgspec.convert(rule, PodAffinityTerm)
        domains = {node.name: node.labels[term.topology_key] for node in self.nodes if term.topology_key in node.labels}
        if not domains:
            return _Match("No node has this topology key", is_warning=True)
        text = f"The key is on {count(len(domains), 'node')}, with {count(len(set(domains.values())), 'value')}"
        if term.namespaces or term.namespace_selector or term.match_label_keys or term.mismatch_label_keys:
            return _Match(text, "more conditions are in the YAML", nodes=list(domains))
        selector = labels.label_selector(term.label_selector)
        number = sum(selector.matches(pod.labels) for pod in self.pods)
        own = self.form.read_pod_labels() if isinstance(self.form, PlacementForm) else None
        is_void = not number and not selector.matches(msgspec.convert(own or {}, dict[str, str]))
        if is_void:
            return _Match(f"No pod in {self.form.read_namespace()} has these labels", "", True, list(domains))
        note = f"the labels match {count(number, 'existing pod')} in {self.form.read_namespace()}"
        return _Match(text, note, nodes=list(domains))
