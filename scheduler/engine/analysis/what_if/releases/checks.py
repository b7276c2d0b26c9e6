"""Checks the objects of a release as the API server would, as far as the input allows."""

from collections import Counter
from collections.abc import Iterator
from typing import cast

import msgspec

from scheduler.engine.admission.admission import admit
from scheduler.engine.admission.quota import Consumer, Quota
from scheduler.engine.analysis.what_if.assessment import Assessment
from scheduler.engine.analysis.what_if.question import Release
from scheduler.engine.analysis.what_if.result import Finding, format_key
from scheduler.engine.analysis.what_if.unknowns import doubt_obstacle
from scheduler.engine.analysis.workloads import (
    Obstacle,
)
from scheduler.engine.controllers.creation import build_admission_context
from scheduler.engine.errors import Invalid, aggregate
from scheduler.engine.formatting import list_some
from scheduler.engine.objects import (
    GROUPS,
    ObjectKey,
    api_kind,
    decode,
)
from scheduler.engine.objects.admission_policies import ResourceQuota
from scheduler.engine.objects.base import Manifest
from scheduler.engine.state.policies import CONSUMERS, Policies
from scheduler.engine.state.state import SimulationState
from scheduler.engine.uniteddeployment.validation import validate_update
from scheduler.engine.validation.equivalence import are_equivalent
from scheduler.engine.validation.updates import validate_immutable_fields
from scheduler.engine.values.quantity import parse

_SHORT_QUOTAS = {"Service": "services", "ConfigMap": "configmaps", "Secret": "secrets"}


def refuse(assessment: Assessment, key: ObjectKey, error: Invalid) -> None:
    if doubt := doubt_obstacle(assessment.run.after, Obstacle.from_error(error)):
        assessment.unknowns.append(f"{format_key(key)}: {doubt}")
    else:
        assessment.blockers.append(Finding(*key, f"The API server refuses it: {error}."))


def _check_unchanged(assessment: Assessment, key: ObjectKey, old: Manifest, new: Manifest) -> None:
    """Record an unknown if the release changes scheduling fields of an object whose updates are not simulated."""
    before, after = old.get("spec", {}), new.get("spec", {})
    fields = ("containers", "initContainers", "nodeSelector", "affinity") if key[0] == "Pod" else tuple(after)
    changed = [f"spec.{name}" for name in fields if not are_equivalent(before.get(name), after.get(name), name)]
    if key[0] == "Node" and not new["metadata"].get("labels", {}).items() <= old["metadata"].get("labels", {}).items():
        changed.append("metadata.labels")
    if changed:
        assessment.unknowns.append(
            f"{format_key(key)} exists, and the change to its {list_some(changed)} is not simulated."
        )


def check_object_quotas(assessment: Assessment, release: Release) -> None:
    """Report the object count quotas that the release exceeds. Admission already checks those of pods and claims."""
    run = assessment.run
    added = Counter(key[:2] for key in run.after.changes.objects if run.after.cluster.get(*key))
    added.subtract(key[:2] for key in run.after.changes.objects if run.before.cluster.get(*key))
    for (kind, namespace), number in sorted((+added).items()):
        if kind not in CONSUMERS and kind in GROUPS:
            present = len(run.before.list_namespace(kind, namespace))
            for quota, text in _find_exceeded(run.after, namespace, GROUPS[kind][0], api_kind(kind), present, number):
                assessment.blockers.append(Finding("ResourceQuota", namespace, quota, f"The release exceeds {text}."))
    others = Counter(
        (one["apiVersion"].rpartition("/")[0], one["kind"], one["metadata"]["namespace"]) for one in release.others
    )
    for (group, kind, namespace), number in others.items():
        for quota, text in _find_exceeded(run.after, namespace, group, kind, 0, number):
            assessment.unknowns.append(f"If each {kind} is new, the release exceeds quota {quota}: {text}.")


def _find_exceeded(
    state: SimulationState, namespace: str, group: str, kind: str, present: int, added: int
) -> Iterator[tuple[str, str]]:
    plural = f"{kind.lower()}{'es' if kind.endswith('s') else 's'}".replace("cys", "cies")
    names = {f"count/{plural}{f'.{group}' if group else ''}", _SHORT_QUOTAS.get(kind, "")}
    for quota in (Quota(cast(ResourceQuota, one)) for one in state.list_namespace("ResourceQuota", namespace)):
        for name in sorted(names & quota.hard.keys()):
            used = max(parse(quota.reported.get(name)), parse(present))
            if used + parse(added) > parse(quota.hard[name]):
                yield quota.name, f"{name}, which is limited to {quota.hard[name]}"


def check_namespace(assessment: Assessment, key: ObjectKey) -> None:
    """Create the object's namespace if the input lacks it."""
    run = assessment.run
    if key[1] and run.after.cluster.get("Namespace", "", key[1]) is None:
        namespace = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": key[1]}}
        run.add("Namespace", admit("Namespace", namespace, build_admission_context(run.after)))
        assessment.assumptions.append(f"Namespace {key[1]} is not in the input, and is assumed to be created.")


def check_creation(assessment: Assessment, key: ObjectKey, admitted: Manifest) -> None:
    """Raise `Invalid` if the API server would refuse to create the object."""
    state = assessment.run.after
    namespace = state.cluster.get("Namespace", "", key[1])
    if namespace is not None and namespace.metadata.deletion_timestamp:
        raise Invalid(f"namespace {key[1]} is being terminated")
    if key[0] in CONSUMERS and (error := Policies(state).admit(cast(Consumer, decode(key[0], admitted)))):
        raise Invalid(error)


def check_update(assessment: Assessment, key: ObjectKey, old: Manifest, new: Manifest) -> bool:
    """Return whether the update is simulated. Raise `Invalid` if the API server would refuse it."""
    kind = key[0]
    if kind == "UnitedDeployment" and (update_errors := validate_update(old, new)):
        raise Invalid(aggregate(update_errors))
    if errors := validate_immutable_fields(kind, old, new):
        raise Invalid(aggregate(errors))
    if kind == "PriorityClass" and old.get("value", 0) != new.get("value", 0):
        raise Invalid("may not be changed in an update", "value")
    if kind in ("Pod", "PersistentVolumeClaim", "PersistentVolume", "Node", "ResourceClaim"):
        _check_unchanged(assessment, key, old, msgspec.to_builtins(decode(kind, new)))
        return False
    return True
