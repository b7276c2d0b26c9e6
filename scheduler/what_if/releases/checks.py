"""Checks the objects of a release as the API server would, as far as the input allows."""

from collections.abc import Iterator
from typing import cast

import msgspec

from scheduler.analysis.caveats import Caveat, Mention, format_title
from scheduler.analysis.workloads import Obstacle
from scheduler.engine.admission.admission import admit
from scheduler.engine.admission.quota import Consumer
from scheduler.engine.admission.requests import Request
from scheduler.engine.controllers.creation import build_admission_context
from scheduler.engine.errors import Invalid, aggregate
from scheduler.engine.formatting import list_some
from scheduler.engine.objects import ObjectKey, api_kind, decode, get_kind
from scheduler.engine.objects.base import Manifest
from scheduler.engine.objects.field_sets import LAST_APPLIED
from scheduler.engine.objects.hooks import (
    list_hooks,
    list_sync_hooks,
)
from scheduler.engine.objects.placeholders import NEEDS_PERMISSION, is_placeholder
from scheduler.engine.state.dependencies import check_dependencies
from scheduler.engine.state.policies import CONSUMERS, Policies
from scheduler.engine.uniteddeployment.validation import validate_kruise_update
from scheduler.engine.validation.creation import validate_new_object
from scheduler.engine.validation.equivalence import are_equivalent
from scheduler.engine.validation.immutable import find_forbidden_changes, find_pod_changes
from scheduler.engine.validation.rules import invalid_value
from scheduler.engine.validation.updates import validate_immutable_fields
from scheduler.what_if.assessment import Assessment
from scheduler.what_if.question import Release
from scheduler.what_if.releases.claims import resize_claim
from scheduler.what_if.releases.contents import Contents
from scheduler.what_if.releases.quotas import judge_object_quotas
from scheduler.what_if.releases.references import judge_references
from scheduler.what_if.releases.reviews import (
    judge_cron_jobs,
    judge_deletions,
    judge_replica_sets,
    judge_webhook_backends,
    review_object,
    review_others,
)
from scheduler.what_if.releases.services import check_addresses
from scheduler.what_if.releases.starts import judge_starts
from scheduler.what_if.releases.targets import (
    judge_api_versions,
    judge_namespaces,
    judge_toleration_gate,
)
from scheduler.what_if.releases.tools import Tool
from scheduler.what_if.unknowns import judge_obstacle


def refuse(assessment: Assessment, key: ObjectKey, error: Invalid) -> None:
    if caveat := judge_obstacle(assessment.run.after, Obstacle.from_error(error)):
        assessment.add(caveat.attribute(key))
    else:
        assessment.add(Caveat.blocker("admission", key, f"The API server refuses it: {error}."))


def judge_release(assessment: Assessment, release: Release, tool: Tool) -> Iterator[Caveat]:
    """Check what concerns a release as a whole, once its run has settled."""
    contents = Contents.from_release(assessment.run.before, release, tool)
    if not release.server_answers:
        text = "the API server's rules and your permissions (not validated without "
        yield Caveat.not_checked("validation", text, Mention("server_dry_run"), ")")
        if unread := list_some(sorted({found["kind"] for found in contents.others})):
            yield Caveat.not_checked("schemas", f"schemas, conflicts and immutable fields of {unread}")
    yield from judge_api_versions(assessment, contents)
    yield from judge_toleration_gate(assessment, contents)
    yield from judge_namespaces(assessment, contents)
    yield from judge_object_quotas(assessment, contents)
    review_others(assessment, contents)
    yield from judge_replica_sets(assessment)
    yield from judge_cron_jobs(assessment)
    yield from judge_deletions(assessment, release)
    yield from judge_webhook_backends(assessment, contents)
    yield from judge_starts(assessment, contents)
    yield from judge_references(assessment, contents, release, tool)


def check_namespace(assessment: Assessment, key: ObjectKey) -> None:
    """Create the object's namespace if the input lacks it. `judge_release` judges whether it would be there."""
    run = assessment.run
    if key[1] and run.after.cluster.get("Namespace", "", key[1]) is None:
        namespace = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": key[1]}}
        run.add("Namespace", admit("Namespace", namespace, build_admission_context(run.after)))


def check_creation(assessment: Assessment, key: ObjectKey, admitted: Manifest) -> None:
    """Raise `Invalid` if the API server would refuse to create the object."""
    state = assessment.run.after
    namespace = state.cluster.get("Namespace", "", key[1])
    if namespace is not None and namespace.metadata.deletion_timestamp:
        raise Invalid(f"namespace {key[1]} is being terminated")
    if errors := validate_new_object(key[0], admitted):
        raise Invalid(aggregate(errors))
    if key[0] == "Service":
        if key[2][0].isdigit() and not state.settings.behavior.relaxed_service_names:
            raise invalid_value("metadata.name", key[2], "a DNS-1035 label must start with a letter")
        check_addresses(assessment, key, admitted)
    if (
        key[0] == "PriorityClass"
        and admitted.get("globalDefault")
        and (default := build_admission_context(state).default_class())
    ):
        raise Invalid(f"PriorityClass {default.name} is already the default, and only one can exist")
    if key[0] == "Pod":
        check_dependencies(state, admitted)
    review_object(assessment, key, Request(admitted))
    if key[0] == "Job" and (list_hooks(admitted) or list_sync_hooks(admitted)):  # gone before pods are reviewed
        template = admitted["spec"]["template"]
        metadata = template.get("metadata", {}) | {"namespace": key[1], "name": f"{key[2]}-0"}
        pod = {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": template["spec"]}
        review_object(assessment, key, Request(admit("Pod", pod, build_admission_context(state))))
    if key[0] in CONSUMERS and (error := Policies(state).admit(cast(Consumer, decode(key[0], admitted)))):
        raise Invalid(error)


def check_update(assessment: Assessment, key: ObjectKey, old: Manifest, new: Manifest) -> bool:
    """Return whether the caller should store the update. Raise `Invalid` if the API server would refuse it."""
    kind = key[0]
    known = msgspec.to_builtins(decode(kind, new))
    if update_errors := validate_kruise_update(kind, old, new):
        raise Invalid(aggregate(update_errors))
    accepted = {str(error) for error in validate_new_object(kind, old)}
    errors = [error for error in validate_new_object(kind, new) if str(error) not in accepted]
    errors += find_pod_changes(old, new) if kind == "Pod" else ()
    if errors := [*errors, *validate_immutable_fields(kind, old, new), *find_forbidden_changes(kind, old, known)]:
        raise Invalid(aggregate(errors))
    if kind == "Service":
        check_addresses(assessment, key, new)
    labels = known["metadata"].get("labels", {}).items()
    is_same = are_equivalent(old.get("spec"), known.get("spec")) and labels <= old["metadata"].get("labels", {}).items()
    metadata = new["metadata"] | {"namespace": key[1]}
    sent = {"apiVersion": get_kind(kind).api_version, **new, "kind": api_kind(kind), "metadata": metadata}
    review_object(assessment, key, Request(sent, "UPDATE", old), "if it is sent unchanged" if is_same else "")
    if kind == "PersistentVolumeClaim":
        resize_claim(assessment, key, old, new)
    elif kind in ("Pod", "PersistentVolume", "Node", "ResourceClaim"):
        _check_unchanged(assessment, key, old, known)
    else:
        return True
    return False


def _check_unchanged(assessment: Assessment, key: ObjectKey, old: Manifest, new: Manifest) -> None:
    """Record an unknown if the release changes scheduling fields of an object whose updates are not simulated."""
    before, after = old.get("spec", {}), new.get("spec", {})
    fields = ("containers", "initContainers", "nodeSelector", "affinity") if key[0] == "Pod" else tuple(after)
    changed = [f"spec.{name}" for name in fields if not are_equivalent(before.get(name), after.get(name), name)]
    if key[0] == "Node" and not new["metadata"].get("labels", {}).items() <= old["metadata"].get("labels", {}).items():
        changed.append("metadata.labels")
    size = new.get("status", {}).get("allocatable")
    if key[0] == "Node" and size and size != old.get("status", {}).get("allocatable"):
        text = f"the new size of {format_title(key)} (applying a Node ignores its status)"
        assessment.add(Caveat.not_checked("node-status", text, subject=key))
    if changed:
        text = f"{format_title(key)} exists, and the change to its {list_some(changed)} is not simulated."
        assessment.add(Caveat.unknown("update-not-simulated", text, subject=key))
    elif key[0] == "Pod" and LAST_APPLIED not in old["metadata"].get("annotations", ()):
        assessment.add(Caveat.not_checked("pod-commands", "changes to the commands and variables of existing Pods"))
    elif key[0] == "Pod" and is_placeholder(assessment.run.after.pods["/".join(key[1:])].annotations[LAST_APPLIED]):
        text = f"{format_title(key)} exists, and is refused if its commands or variables change. {NEEDS_PERMISSION}"
        assessment.add(Caveat.unknown("masked-value", text, subject=key))
