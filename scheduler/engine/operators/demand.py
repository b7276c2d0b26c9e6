"""Reads what a custom resource asks for, by its entry in the operator table or else by searching it."""

from dataclasses import replace
from typing import Any

import msgspec

from scheduler.engine.objects import ObjectKey
from scheduler.engine.objects.base import Manifest, read_field
from scheduler.engine.objects.nested import get_mapping
from scheduler.engine.operators.discovery import Discovery
from scheduler.engine.operators.expressions import Field, is_true, render
from scheduler.engine.operators.functions import merge_named
from scheduler.engine.operators.groups import Demand, PodGroup, build_template, require_nodes
from scheduler.engine.operators.placement import find_unread_settings
from scheduler.engine.operators.table import Operator, Pods, Update, build_entry, find_operator
from scheduler.engine.values.integers import parse_whole_number

_COUNT_KEYS = ("each", "when", "unless", "name", "replicas", "minReplicas", "maxReplicas", "perReplica")


def get_operator(manifest: Manifest) -> Operator | None:
    return find_operator(str(manifest.get("apiVersion")), str(manifest.get("kind")))


def get_render_command(manifest: Manifest) -> str:
    """Return the command that prints what a GitOps resource deploys, or "" for any other object."""
    operator = get_operator(manifest)
    return operator.render_with if operator else ""


def read_demand(manifest: Manifest, related: Manifest | None = None) -> Demand:
    """Return the pods that a resource asks for. `related` is the object that `find_related` names."""
    operator = get_operator(manifest)
    if operator is None or operator.pods is None:
        return Discovery(manifest).demand
    scope, groups = manifest | {"related": related}, list[PodGroup]()
    gaps = [_describe_condition(condition) for condition in operator.unsimulated if is_true(condition, scope)]
    gaps += find_unread_settings(operator, manifest) if operator.pods else ()
    for pods in operator.pods:
        try:
            rendered_groups = render([build_entry(pods)], scope) or []
        except ValueError as error:
            rendered_groups, gaps = [], [*gaps, str(error)]
        for rendered in rendered_groups:
            gaps += [str(gap["name"]) for gap in rendered.get("gaps", ())]
            try:
                group = _build_group(operator, pods, rendered, str(manifest["metadata"].get("name")))
                groups.append(replace(group, after=_find_awaited(rendered, groups)))
            except ValueError as error:
                gaps.append(str(error))
    return Demand(groups, list(dict.fromkeys(gaps)))


def count_demand(manifest: Manifest) -> int | None:
    """Return how many long-running pods a resource asks for, or None if the operator table does not say."""
    operator = get_operator(manifest)
    if operator is None:
        return None
    if operator.pod_list:
        return len(render([{"each": operator.pod_list, "replicas": 1}], manifest) or ()) or None
    groups = [pods for pods in operator.pods or () if pods.kind != "Job"]
    if not groups or any(pods.is_autoscaled or pods.kind == "DaemonSet" for pods in groups):
        return None
    total = 0
    for pods in groups:
        entry = {name: value for name, value in build_entry(pods).items() if name in _COUNT_KEYS}
        try:
            total += sum(_count_group(pods, rendered) for rendered in render([entry], manifest) or ())
        except ValueError:
            return None
    return total


def list_read_fields(manifest: Manifest) -> list[Field]:
    """Return the fields of a resource that this module reads."""
    operator = get_operator(manifest)
    listed = [field for field in operator.list_fields() if field.path[0] != "related"] if operator else []
    listed += find_unread_settings(operator, manifest).values() if operator and operator.pods else ()
    return listed if operator and operator.pods is not None else [*listed, *Discovery(manifest).fields]


def find_related(manifest: Manifest) -> ObjectKey | None:
    """Return the key of the object from which the resource takes part of its pods' definition, if any."""
    operator = get_operator(manifest)
    found = render(msgspec.to_builtins(operator.related), manifest) or {} if operator else {}
    if "kind" not in found or "name" not in found:
        return None
    return str(found["kind"]), manifest["metadata"].get("namespace") or "default", str(found["name"])


def read_scaling(manifest: Manifest) -> tuple[ObjectKey, int, int | None] | None:
    """Return the target of an autoscaler such as KEDA's, with its least and most replicas. None for other resources."""
    operator = get_operator(manifest)
    if operator is None or operator.scales is None:
        return None
    found = render(msgspec.to_builtins(operator.scales), manifest) or {}
    target = str(found.get("kind", "Deployment")), manifest["metadata"].get("namespace"), str(found.get("name"))
    least, most = (parse_whole_number(str(found.get(name))) for name in ("minReplicas", "maxReplicas"))
    return target, least or 0, most


def _describe_condition(condition: str) -> str:
    return f"a resource without {condition[4:]}" if condition.startswith("not ") else condition


def _build_group(operator: Operator, pods: Pods, rendered: Manifest, resource_name: str) -> PodGroup:
    """Build a group from its rendered entry. Raises ValueError, with the field that cannot be read."""
    replicas = _count_group(pods, rendered)
    labels = read_field(rendered.get("labels"), dict[str, str], {})
    labels = labels if len(labels) == len(pods.labels) else {}
    more = [read_field(found, Manifest, {}) for found in rendered.get("moreLabels", ())]
    all_labels = {name: value for found in (*more, labels) for name, value in found.items()}
    template = build_template(rendered.get("template"), rendered.get("pod", {}), all_labels, is_exact=operator.is_exact)
    if not template["spec"].get("containers") or (operator.is_exact and pods.template and "template" not in rendered):
        raise ValueError("its pod template, which is not in the input")
    if requirements := rendered.get("nodeRequirements"):
        template["spec"]["affinity"] = require_nodes(template["spec"].get("affinity"), requirements)
    return PodGroup(
        str(rendered.get("name", resource_name)),
        pods.kind,
        replicas,
        template,
        labels,
        [_name_claim(claim, number) for number, claim in enumerate(merge_named(rendered.get("claims", [])))],
        read_field(rendered["update"][0], Update, Update(type="Unknown")) if "update" in rendered else None,
        is_only=len(operator.pods or ()) == 1 and not pods.each,
        is_exact=operator.is_exact,
        is_autoscaled=pods.is_autoscaled,
        version_label=pods.version_label,
    )


def _find_awaited(rendered: Manifest, earlier: list[PodGroup]) -> frozenset[str]:
    """Return the names of the earlier groups that must complete before this one starts, also through others."""
    dependencies = read_field(rendered.get("dependsOn"), list[Manifest], [])
    statuses = {str(found.get("name")): found.get("status") for found in dependencies}
    needed = [group for group in earlier if group.name in statuses]
    completed = frozenset(group.name for group in needed if statuses[group.name] == "Complete")
    return completed.union(*(group.after for group in needed))


def _count_group(pods: Pods, rendered: Manifest) -> int:
    replicas = max(_read_count(rendered, "replicas", 1), _read_count(rendered, "minReplicas", 0))
    replicas = min(replicas, _read_count(rendered, "maxReplicas", replicas))
    return replicas * max(_read_count(rendered, "perReplica", 1) + pods.per_replica_offset, 0)


def _read_count(rendered: Manifest, name: str, default: int) -> int:
    if (number := parse_whole_number(str(rendered.get(name, default)))) is None:
        raise ValueError(f"its {name}, which is not a whole number")
    return number


def _name_claim(claim: Any, number: int) -> Manifest:
    """Return a claim template with a name, and with the access mode that operators default to."""
    metadata, spec = (
        read_field(read_field(claim, Manifest, {}).get(part), Manifest, {}) for part in ("metadata", "spec")
    )
    name = metadata.get("name") or f"claim-{number}"
    return {"metadata": {"name": name}, "spec": {"accessModes": ["ReadWriteOnce"]} | spec}


def list_gitops_inputs(manifest: Manifest) -> list[ObjectKey]:
    """Return the sources, ConfigMaps and Secrets from which a Flux resource takes its manifests and values."""
    spec, namespace = get_mapping(manifest, "spec"), manifest["metadata"].get("namespace") or "default"
    references = [get_mapping(spec, *path) for path in (["sourceRef"], ["chartRef"], ["chart", "spec", "sourceRef"])]
    for listed in (spec.get("valuesFrom"), get_mapping(spec, "postBuild").get("substituteFrom")):
        references += read_field(listed, list[Manifest], [])
    return [
        (str(found.get("kind")), str(found.get("namespace") or namespace), str(found["name"]))
        for found in references
        if "name" in found
    ]
