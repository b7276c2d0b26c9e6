"""Applies a release to a run as the API server would."""

from typing import Any

import msgspec

from scheduler.engine.admission.admission import admit
from scheduler.engine.analysis.what_if import merge
from scheduler.engine.analysis.what_if.assessment import Assessment
from scheduler.engine.analysis.what_if.question import Release
from scheduler.engine.analysis.what_if.releases.autoscaling import apply_autoscalers, autoscale
from scheduler.engine.analysis.what_if.releases.checks import (
    check_creation,
    check_namespace,
    check_update,
    refuse,
)
from scheduler.engine.analysis.what_if.releases.custom import note_unsimulated
from scheduler.engine.analysis.what_if.releases.rollouts import get_partition
from scheduler.engine.analysis.what_if.result import format_key
from scheduler.engine.analysis.workloads import (
    WORKLOAD_KINDS,
    find_controller,
    summarize_workload,
)
from scheduler.engine.controllers import injection
from scheduler.engine.controllers.creation import build_admission_context
from scheduler.engine.controllers.initialization import needs_initializing
from scheduler.engine.errors import Invalid
from scheduler.engine.objects import (
    ObjectKey,
    decode,
)
from scheduler.engine.objects.base import Manifest, get_key, read_field
from scheduler.engine.objects.kinds import identify_manifest
from scheduler.engine.state.owners import MANAGED
from scheduler.engine.validation.equivalence import are_equivalent

_HOOK = "helm.sh/hook"
_FIRST_KINDS = ("Namespace", "PriorityClass", "RuntimeClass", "StorageClass", "ResourceQuota", "LimitRange")
_POD_MAKERS = (*WORKLOAD_KINDS, "Pod")


def apply_release(assessment: Assessment, release: Release) -> None:
    """Create or update each object, and mark the workloads that change as required. Nothing is scheduled yet."""
    run, new = assessment.run, []
    manifests = sorted(release.objects, key=lambda one: (one["kind"] not in _FIRST_KINDS, one["kind"] in _POD_MAKERS))
    for manifest in manifests:
        key = identify_manifest(manifest)
        hooks = set(manifest["metadata"].get("annotations", {}).get(_HOOK, "").replace(" ", "").split(",")) - {""}
        if hooks and not any(one.endswith(("install", "upgrade")) for one in hooks):
            assessment.assumptions.append(f"{format_key(key)} is a Helm hook that an install or upgrade does not run.")
            continue
        if hooks and key[0] in ("Job", "Pod") and run.after.cluster.get(*key):
            run.change("delete", key)
        try:
            check_namespace(assessment, key)
            if _apply_object(assessment, key, manifest, release) and needs_initializing(manifest):
                new.append(key)
        except Invalid as error:
            refuse(assessment, key, error)
    apply_autoscalers(assessment, release)
    jobs = {get_key("Job", one) for one in run.after.objects("Job")}
    run.change("initialize", body={"keys": new})
    for one in run.after.objects("Job"):
        if get_key("Job", one) not in jobs:
            assessment.required[get_key("Job", one)] = "created"
            assessment.assumptions.append(f"Job {one.namespace}/{one.name} stands for one run of its CronJob.")
    run.check_demand(summarize_workload(run.after, key) for key in assessment.required if key[0] in MANAGED)
    note_unsimulated(assessment, release)


def _apply_object(assessment: Assessment, key: ObjectKey, manifest: Manifest, release: Release) -> bool:
    """Create or update one object of the release, and return whether it needs initializing.

    Raise `Invalid` if the API server would reject it.
    """
    run, state, kind = assessment.run, assessment.run.after, key[0]
    admitted, live = admit(kind, manifest, build_admission_context(state)), state.cluster.get(*key)
    if live is None:
        check_creation(assessment, key, admitted)
        if kind in MANAGED and (sidecars := assessment.baseline.sidecars.get(key[1])):
            admitted["metadata"].setdefault("annotations", {})[injection.ANNOTATION] = sidecars
            assessment.assumptions.append(
                f"New workloads in {key[1]} get the sidecars that its running pods were given."
            )
        run.add(kind, autoscale(assessment, key, admitted, release))
        if kind in (*MANAGED, "Pod"):
            assessment.required[key] = "created"
        return True
    old: Manifest = msgspec.to_builtins(live)
    if kind in MANAGED:
        merged = autoscale(assessment, key, merge.merge_workload(old, admitted), release)
        check_update(assessment, key, old, merged)
        _update_workload(assessment, key, old, merged)
    elif check_update(assessment, key, old, admitted if kind == "Pod" else manifest):
        admitted["metadata"] = old["metadata"] | admitted["metadata"]
        run.change("update", key, admitted | ({"status": old["status"]} if "status" in old else {}))
        if kind == "CronJob":
            return not are_equivalent(_get_job_template(old), _get_job_template(admitted))
        return kind == "PodDisruptionBudget"
    return False


def _get_job_template(cron_job: Manifest) -> Any:
    return read_field(cron_job.get("spec"), Manifest, {}).get("jobTemplate", {}).get("spec", {}).get("template")


def _update_workload(assessment: Assessment, key: ObjectKey, old: Manifest, merged: Manifest) -> None:
    state = assessment.run.after
    if key in state.ignored_workloads:
        assessment.unknowns.append(
            f"{format_key(key)}: its present pod template or its pods' owner is not in the input."
        )
    new = msgspec.to_builtins(decode(key[0], merged))
    fields = ["template", "replicas", "parallelism", "completions", "suspend", "paused", "topology"]
    before, after = (
        {"replicas": 1} | {name: one["spec"][name] for name in fields if name in one.get("spec", {})}
        for one in (old, new)
    )
    if not are_equivalent(_drop_false(before), _drop_false(after)) or get_partition(old) != get_partition(new):
        assessment.required[find_controller(state, key)] = "updated"
    assessment.run.change("update", key, merged)


def _drop_false(spec: Manifest) -> Manifest:
    return {name: value for name, value in spec.items() if value is not False}
