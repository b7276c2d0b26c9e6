"""Predicts the replicas that autoscalers give the workloads of a release."""

from scheduler.engine.analysis.what_if.assessment import Assessment
from scheduler.engine.analysis.what_if.question import Release
from scheduler.engine.analysis.what_if.result import format_key
from scheduler.engine.analysis.workloads import (
    count_desired,
    find_controller,
)
from scheduler.engine.controllers.writing import read_status_count
from scheduler.engine.formatting import count
from scheduler.engine.objects import (
    HorizontalPodAutoscaler,
    ObjectKey,
    Workload,
    api_kind,
    kind_of,
)
from scheduler.engine.objects.base import Manifest, read_field
from scheduler.engine.objects.kinds import identify_manifest
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state import autoscalers
from scheduler.engine.state.owners import MANAGED

AUTOSCALERS = {
    "HorizontalPodAutoscaler": ("minReplicas", "maxReplicas"),
    "ScaledObject": ("minReplicaCount", "maxReplicaCount"),
}


def autoscale(assessment: Assessment, key: ObjectKey, manifest: Manifest, release: Release) -> Manifest:
    """Return the manifest with the replicas that its autoscaler, in the release or in the cluster, would restore."""
    spec = manifest.get("spec") or {}
    replicas = _predict_replicas(assessment.run.after, key, spec.get("replicas", 1), release)
    if replicas is None:
        return manifest
    assessment.assumptions.append(
        f"{format_key(key)} is tried with {count(replicas, 'replica')}. Its autoscaler may add more."
    )
    return {**manifest, "spec": {**spec, "replicas": replicas}}


def _predict_replicas(state: Simulation, key: ObjectKey, replicas: int, release: Release) -> int | None:
    """Return the count that the workload's autoscaler makes of `replicas`, or None if it has no autoscaler."""
    for one in release.others:
        target = read_field(one.get("spec", {}).get("scaleTargetRef"), Manifest, {})
        found = target.get("kind", "Deployment"), one["metadata"]["namespace"], target.get("name")
        if one["kind"] in AUTOSCALERS and found == (api_kind(key[0]), *key[1:]):
            low, high = (read_field(one["spec"].get(name), int, 0) for name in AUTOSCALERS[one["kind"]])
            return max(min(replicas, high or replicas), low)
    if (autoscaler := autoscalers.find_autoscaler(state, key)) is None:
        return None
    needed = read_status_count(read_field(autoscaler.status, Manifest, {}), "desiredReplicas")
    return autoscalers.clamp_replicas(autoscaler, max(replicas, needed) if replicas else 0)


def apply_autoscalers(assessment: Assessment, release: Release) -> None:
    """Scale the workloads outside the release to the bounds of the release's HorizontalPodAutoscalers."""
    run, applied = assessment.run, set(map(identify_manifest, release.objects))
    for key in sorted(key for key in applied if key[0] == autoscalers.KIND):
        autoscaler = run.after.cluster.get(*key)
        if not isinstance(autoscaler, HorizontalPodAutoscaler):
            continue
        reference = autoscaler.read_spec().scale_target_ref
        target = kind_of(reference.api_version, reference.kind), key[1], reference.name
        if target in applied:
            continue
        workload = run.after.cluster.get(*target)
        if target[0] not in MANAGED or not isinstance(workload, Workload):
            assessment.unknowns.append(f"{key[0]} {key[2]} scales a workload outside the release.")
            continue
        current = count_desired(run.after, target[0], workload)
        if (replicas := autoscalers.clamp_replicas(autoscaler, current)) != current:
            run.change("patch", target, {"spec": {"replicas": replicas}})
            assessment.required[find_controller(run.after, target)] = "updated"
