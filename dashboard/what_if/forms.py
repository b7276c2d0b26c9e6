"""Reads the forms of the What-if page into the fields of a question, and fills them from a stored one."""

import json
import re
from collections.abc import Iterator
from typing import Any

from django.http import QueryDict
from msgspec.structs import replace

from scheduler.engine.config.strategy import set_strategy
from scheduler.engine.errors import Invalid
from scheduler.engine.objects.sensitive_values import has_sensitive_values
from scheduler.engine.values.integers import parse_whole_number
from scheduler.engine.versions import DEFAULT_BEHAVIOR, Behavior, get_behavior
from scheduler.manifests.exports.list_writer import yaml_text
from scheduler.manifests.sensitive import is_masked
from scheduler.models import Cluster, Node
from scheduler.what_if.option import Names, Option
from scheduler.what_if.question import OPTIONS, Question, Release

_NAME = re.compile(r"[a-z0-9][a-z0-9.-]*")
_STRATEGIES = ("MostAllocated", "LeastAllocated")
_DRAIN_DEFAULTS = {"force": True, "delete_emptydir_data": True}
"""The page's drain is that of the Drain button. The command and the APIs have kubectl's defaults."""
_DOCUMENTS = {
    "release": "manifests",
    "configuration": "configuration",
    "instance_types": "instance types",
    "scenario": "scenario",
}


def read_fields(
    data: QueryDict,
    cluster: Cluster,
    configuration: dict[str, Any],
    behavior: Behavior = DEFAULT_BEHAVIOR,
) -> dict[str, Any]:
    """Convert a submitted What-if form to the fields of a question. Raise `Invalid` for malformed input.

    `configuration` and `behavior` are the cluster's. A selected scoring strategy is applied to them.
    """
    fields: dict[str, Any] = {"kind": data.get("kind", "")}
    for name, option in OPTIONS.items():
        if data.get(name, "").strip():
            fields[name] = _parse_value(option, data.get(name, ""))
    if "selector" in fields:  # this field also takes node names, and overrides the list of labels
        fields.pop("each", None)
        names = _split_names(fields["selector"])
        stored = Node.objects.filter(cluster=cluster.pk, name__in=names[:500])
        if all(map(_NAME.fullmatch, names)) and stored.exists():
            fields["nodes"] = names
            del fields["selector"]
    if "to" not in fields and (strategy := data.get("strategy")):
        fields["to"] = json.dumps(
            set_strategy(configuration, strategy, _get_target(fields.get("to_version"), behavior))
        )
    return fields


def _get_target(version: str | None, current: Behavior) -> Behavior:
    try:
        return get_behavior(version) if version else current
    except Invalid:  # the question's own check reports it
        return current


def fill_form(
    question: Question, configuration: dict[str, Any], behavior: Behavior = DEFAULT_BEHAVIOR
) -> dict[str, Any]:
    """Return the context of the form that asks a stored question again.

    `given` has its fields, and `carried` the options that have no control. `documents` names those that cannot be shown
    as they were submitted, and so can only be kept or replaced.
    """
    options = (name for name, option in OPTIONS.items() if not option.is_document and hasattr(question, name))
    values = {name: value for name in options if (value := getattr(question, name))}
    fields = {name: " ".join(value) if isinstance(value, tuple) else str(value) for name, value in values.items()}
    fields |= {"kind": question.kind, "selector": question.selector or fields.get("nodes", "")}
    documents = {name: noun for name, noun in _DOCUMENTS.items() if getattr(question, name) is not None}
    if question.release and _is_plain(question.release):
        fields["manifest"] = "---\n".join(map(yaml_text, _list_as_submitted(question.release)))
        del documents["release"]
    for strategy in _STRATEGIES:
        if question.configuration == set_strategy(configuration, strategy, _get_target(question.to_version, behavior)):
            fields["strategy"] = strategy
            del documents["configuration"]
    if titles := [f"“{amendment.title}”" for amendment in question.amendments if amendment.edits]:
        documents["amendments"] = ", ".join(titles)
    only_for_apply = ("tool", "scope", "force_conflicts", "take_ownership")
    hidden = ("helm_release",) if question.kind == "apply" else ("helm_release", *only_for_apply)
    carried = {name: fields[name] for name in hidden if name in fields}
    return {"given": {question.kind.replace("-", "_"): fields}, "carried": carried, "documents": documents}


def read_linked_fields(query: QueryDict) -> dict[str, Any]:
    """Return the fields of a new form whose address names the nodes. The others keep their defaults."""
    return {"selector": query.get("selector", ""), "each": query.get("each", "")} | _DRAIN_DEFAULTS


def _is_plain(release: Release) -> bool:
    """Return whether the release's objects are all that matters of it, and anyone may read them."""
    rest = replace(release, objects=[], defaulted=[], digests={}, nulls={}, meets_no_values=False, compressed_bytes=0)
    is_secret = any(has_sensitive_values(manifest) or is_masked(manifest) for manifest in release.objects)
    return rest == Release(is_namespace_guessed=release.is_namespace_guessed) and not is_secret


def _list_as_submitted(release: Release) -> Iterator[dict[str, Any]]:
    """Yield the release's objects without a guessed namespace, so that the form's default namespace applies to them."""
    guessed = set(release.defaulted if release.is_namespace_guessed else ())
    for manifest in release.objects:
        metadata = dict(manifest["metadata"])
        if metadata.get("namespace") == "default" and f"{manifest['kind']}/{metadata.get('name')}" in guessed:
            del metadata["namespace"]
        yield manifest | {"metadata": metadata}


def _parse_value(option: Option, text: str) -> Any:
    if option.type is int:
        if (number := parse_whole_number(text.strip())) is None:
            raise option.build_number_error()
        return number
    if option.type is bool:
        return True
    if option.type == Names:
        return _split_names(text)
    return text if option.is_document else text.strip()


def _split_names(text: str) -> list[str]:
    return text.replace(",", " ").split()
