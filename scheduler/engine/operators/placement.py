"""Finds the placement rules and settings of a custom resource that its entry in the operator table cannot judge."""

from collections.abc import Iterator
from copy import deepcopy
from dataclasses import replace
from typing import Any

from scheduler.engine.objects.base import Manifest, read_field
from scheduler.engine.objects.selectors import LabelSelector, PodAffinityTerm
from scheduler.engine.operators.expressions import Field, render
from scheduler.engine.operators.groups import REQUIRED, PodGroup
from scheduler.engine.operators.table import Operator
from scheduler.engine.patterns import compile_lazily

_Path = tuple[str, ...]
_SETTING = compile_lazily(
    r"(?!.*session|nodelabelsanti).*(affinity|nodeselector|tolerations|topologyspreadconstraints|topologykey|placement|schedulername"
    r"|(priority|runtime)class(name)?)|hostnetwork|nodename|resourceclaims|schedulinggates|rack|zoneawareness"
)
_IGNORED = compile_lazily(
    r"preferredDuring.*|config|parameters|.*([lL]abels|[aA]nnotations)|backup|restore|jobs|buildPod"
)
"""Preferences, free-form maps, and the settings of occasional Jobs."""
_REVISION_LABELS = ("pod-template-hash", "controller-revision-hash")
_MAX_DEPTH = 16


def find_unread_settings(operator: Operator, resource: Manifest) -> dict[str, Field]:
    """Return the paths of the placement settings that the entry does not read, each with a field that shows it."""
    found: dict[str, Field] = {}
    fields: list[Field] = []
    for path in _list_set_paths(resource.get("spec"), ("spec",)):
        for end in (end for end, name in enumerate(path, 1) if _SETTING.fullmatch(name.lower().replace("_", ""))):
            fields = fields or list(operator.list_fields())
            if any(
                path[: len(read)] == read and (not is_tested or ".".join(read) in operator.unsimulated)
                for read, is_tested in fields
            ):
                break
            if all(field.path[:end] != path[:end] for field in fields):
                found.setdefault(".".join(path[:end]), Field(path, True))
                break
    return found


def _list_set_paths(value: Any, path: _Path) -> Iterator[_Path]:
    """Yield the paths of the scalars and lists that are neither empty nor switched off."""
    if not isinstance(value, dict):
        yield from [path] * bool(value)
    for item in value if isinstance(value, list) else [value]:
        if isinstance(item, dict) and item.get("enabled") is not False and len(path) < _MAX_DEPTH:
            for name in (name for name in item if not _IGNORED.fullmatch(str(name))):
                yield from _list_set_paths(item[name], (*path, str(name)))


def drop_unknown_rules(
    operator: Operator, resource: Manifest, group: PodGroup, siblings: list[PodGroup]
) -> tuple[PodGroup, list[str]]:
    """Return the group without the required rules that depend on labels which its operator may add, and their gaps."""
    spec, own = deepcopy(group.template["spec"]), group.template["metadata"]["labels"]
    others = [sibling.template["metadata"]["labels"] for sibling in siblings]
    inherited = {} if operator.is_exact else read_field(resource["metadata"].get("labels"), Manifest, {})
    listed = render(operator.label_prefixes, resource) or [""]
    prefixes, gaps = tuple(str(key) for item in listed for key in (item if isinstance(item, dict) else [item])), []
    for rules, rule in list(_list_required_rules(spec)):
        term = read_field(rule, PodAffinityTerm, PodAffinityTerm())
        if (
            term.namespaces
            and not term.namespace_selector
            and resource["metadata"].get("namespace") not in term.namespaces
        ):
            continue
        selector = term.label_selector or LabelSelector()
        compared = (*(term.match_label_keys or ()), *(term.mismatch_label_keys or ()))
        keys = {key for key in compared if key not in own and not key.endswith(_REVISION_LABELS)}
        keys |= _list_deciding_keys(selector, own)
        keys |= {key for labels in others for key in _list_deciding_keys(selector, labels)}.difference(*others)
        found = [
            f"a required rule that selects by the label {key}, which its operator may set"
            for key in sorted(keys)
            if key.startswith(prefixes) or key in inherited
        ]
        if "maxSkew" in rule and not (term.label_selector or operator.label_prefixes or operator.is_exact):
            found = ["a required spread without a selector, which its operator may fill in"]
        if found:
            rules.remove(rule)
            gaps += found
    return replace(group, template=group.template | {"spec": spec}), gaps


def _list_required_rules(spec: Manifest) -> Iterator[tuple[list[Any], Manifest]]:
    """Yield each required rule that selects pods, after the list that holds it."""
    affinity = read_field(spec.get("affinity"), Manifest, {})
    terms = (read_field(affinity.get(name), Manifest, {}).get(REQUIRED) for name in ("podAffinity", "podAntiAffinity"))
    for rules in (*terms, spec.get("topologySpreadConstraints")):
        if isinstance(rules, list):
            found = read_field(rules, list[Manifest], [])
            yield from ((rules, rule) for rule in found if rule.get("whenUnsatisfiable") != "ScheduleAnyway")


def _list_deciding_keys(selector: LabelSelector, labels: dict[str, str]) -> set[str]:
    """Return the selector's keys that `labels` lacks, unless the others already rule the pod out."""
    wanted = [(key, "In", [value]) for key, value in (selector.match_labels or {}).items()]
    wanted += [(found.key, found.operator, found.values or []) for found in selector.match_expressions or ()]
    for key, operator, values in wanted:
        if key in labels and (operator == "DoesNotExist" or (labels[key] in values) != (operator == "In")):
            return set()
    return {key for key, _, _ in wanted} - labels.keys()
