"""Checks the objects of a release as the API server would, as far as the input allows."""

from collections.abc import Iterator
from typing import cast

import msgspec

from scheduler.analysis.caveats.records import Caveat, Mention, format_title
from scheduler.analysis.workloads.summaries import Obstacle
from scheduler.engine.admission.admission import admit
from scheduler.engine.admission.pod_resources import default_requests
from scheduler.engine.admission.quota import Consumer
from scheduler.engine.admission.requests import Request
from scheduler.engine.controllers.creation import build_admission_context
from scheduler.engine.errors import Invalid
from scheduler.engine.formatting import list_some
from scheduler.engine.objects import ObjectKey, api_kind, decode, get_kind
from scheduler.engine.objects.base import Manifest
from scheduler.engine.objects.hooks import (
    list_hooks,
    list_sync_hooks,
)
from scheduler.engine.objects.patch import build_merge_patch
from scheduler.engine.state.admin_access import validate_admin_access
from scheduler.engine.state.listing import is_hand_written, is_missing
from scheduler.engine.state.pods_to_delete import list_omitted_pods
from scheduler.engine.state.policies import CONSUMERS, Policies
from scheduler.engine.state.write_checks import list_creation_errors, list_update_errors
from scheduler.engine.validation.equivalence import are_equivalent
from scheduler.engine.validation.gated_fields import is_recreated
from scheduler.what_if.doubts.unknowns import judge_obstacle
from scheduler.what_if.question import Release
from scheduler.what_if.releases.claims import store_claim_size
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
from scheduler.what_if.releases.services import judge_addresses
from scheduler.what_if.releases.starts import find_defect, judge_starts
from scheduler.what_if.releases.targets import (
    judge_api_versions,
    judge_field_gates,
    judge_namespaces,
    judge_toleration_gate,
)
from scheduler.what_if.releases.tools import Tool
from scheduler.what_if.releases.updates import changes_templates
from scheduler.what_if.result import Failure
from scheduler.what_if.verdicts.assessment import Assessment

_MAX_SET_NAME = 52  # the rest of a label's 63 characters is the hash of a revision
_MUTABLE_POD_FIELDS = ("containers", "initContainers", "nodeSelector", "affinity", "tolerations", "schedulingGates")


def refuse(assessment: Assessment, key: ObjectKey, error: Invalid) -> None:
    if caveat := judge_obstacle(assessment.run.after, Obstacle.from_error(error)):
        assessment.add(caveat.attribute(key))
    else:
        assessment.add(Caveat.blocker("admission", key, "The API server refuses it", f": {error}."))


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
    yield from judge_field_gates(assessment, contents)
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


def check_creation(assessment: Assessment, key: ObjectKey, admitted: Manifest, *, is_answer: bool = False) -> None:
    """Raise `Invalid` if the API server would refuse to create the object. With `is_answer`, a dry run returned it."""
    state, is_validated = assessment.run.after, is_answer or key in assessment.server_judged
    errors = list_creation_errors(state, key[0], admitted, is_validated=is_validated)
    _raise_errors(_doubt_admin_access(assessment, key, admitted, errors))
    if key[0] == "Service" and not is_validated:
        assessment.collect(judge_addresses(state, key, {}, admitted))
    if key[0] == "StatefulSet" and len(key[2]) > _MAX_SET_NAME:
        rule = f"metadata.name must be no more than {_MAX_SET_NAME} characters"
        assessment.add(Caveat.blocker("admission", key, "The API server refuses its pods", f": {rule}."))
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
    kind, state, is_validated = key[0], assessment.run.after, key in assessment.server_judged
    _raise_errors(list_update_errors(state, kind, old, new, is_validated=is_validated))
    if kind == "Service" and not is_validated:
        assessment.collect(judge_addresses(state, key, old, new))
    if kind == "CloneSet" and not is_validated and (names := list_some(list_omitted_pods(state, old, new))):
        text = f"OpenKruise refuses it unless these pods exist, which are not in the input: {names}."
        assessment.add(Caveat.about("admission", key, text))
    if kind == "StatefulSet" and is_recreated(new) and changes_templates(old, new):
        text = "Its strategy Recreate stops all its pods, and is not simulated. Ask again with RollingUpdate."
        assessment.add(Caveat.about("update-not-simulated", key, text))
    present, known = (msgspec.to_builtins(decode(kind, manifest)) for manifest in (old, new))
    labels = known["metadata"].get("labels", {}).items()
    keeps_labels = labels <= old["metadata"].get("labels", {}).items()
    is_same = keeps_labels and are_equivalent(present.get("spec"), known.get("spec"))
    metadata = new["metadata"] | {"namespace": key[1]}
    sent = {"apiVersion": get_kind(kind).api_version, **new, "kind": api_kind(kind), "metadata": metadata}
    review_object(assessment, key, Request(sent, "UPDATE", old), "if it is sent unchanged" if is_same else "")
    if kind == "PersistentVolumeClaim":
        store_claim_size(assessment, key, old, new)
    elif kind == "Pod":
        _update_pod(assessment, key, present, known)
    elif kind in ("PersistentVolume", "Node", "ResourceClaim"):
        _check_unchanged(assessment, key, present, known)
    else:
        return True
    return False


def _doubt_admin_access(assessment: Assessment, key: ObjectKey, new: Manifest, errors: list[Invalid]) -> list[Invalid]:
    """Return the certain errors, and add an unknown for one that rests on a namespace which the input omits."""
    before, home = assessment.run.before, ("Namespace", "", key[1])
    if not errors or before.cluster.get(*home) or is_missing(before, *home) or is_hand_written(before):
        return errors
    doubted = set(map(str, validate_admin_access(assessment.run.after, key[0], new))) & set(map(str, errors))
    for text in doubted:
        assessment.add(Caveat.about("admission", key, f"Its namespace is not in the input, and may refuse it: {text}."))
    return [error for error in errors if str(error) not in doubted]


def _raise_errors(errors: list[Invalid]) -> None:
    if errors:
        raise errors[0] if len(errors) == 1 else Invalid.combine(errors)


def _update_pod(assessment: Assessment, key: ObjectKey, old: Manifest, new: Manifest) -> None:
    """Carry out a legal change. A pod that loses its last gate must get a node."""
    default_requests(new["spec"])
    before, after = (
        {name: pod["spec"][name] for name in _MUTABLE_POD_FIELDS if name in pod["spec"]} for pod in (old, new)
    )
    if not are_equivalent(before, after):
        assessment.run.change("patch", key, {"spec": build_merge_patch(before, after)})
    if before.get("schedulingGates") and not after.get("schedulingGates"):
        assessment.required[key] = "updated"
    if (defect := find_defect(after)) and not find_defect(before):
        assessment.required[key] = "updated"
        assessment.failures[key] = Failure.quote("It would not become ready again", defect)


def _check_unchanged(assessment: Assessment, key: ObjectKey, old: Manifest, new: Manifest) -> None:
    """Record an unknown if the release changes scheduling fields of an object whose updates are not simulated."""
    before, after = old.get("spec", {}), new.get("spec", {})
    changed = [f"spec.{name}" for name in after if not are_equivalent(before.get(name), after.get(name), name)]
    if key[0] == "Node" and not new["metadata"].get("labels", {}).items() <= old["metadata"].get("labels", {}).items():
        changed.append("metadata.labels")
    size = new.get("status", {}).get("allocatable")
    if key[0] == "Node" and size and size != old.get("status", {}).get("allocatable"):
        text = f"the new size of {format_title(key)} (applying a Node ignores its status)"
        assessment.add(Caveat.not_checked("node-status", text, subject=key))
    if changed:
        text = f"{format_title(key)} exists, and the change to its {list_some(changed)} is not simulated."
        assessment.add(Caveat.unknown("update-not-simulated", text, subject=key))
