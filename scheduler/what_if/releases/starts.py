"""Finds the workloads of a release whose pods get a node but would not become ready there."""

import re
from collections.abc import Iterable, Iterator
from typing import Any, cast

from scheduler.analysis.caveats import Caveat
from scheduler.analysis.reported import list_conditions, list_waiting_containers
from scheduler.analysis.subsets import list_parts
from scheduler.analysis.workloads import has_current_template, summarize_workload
from scheduler.engine.formatting import list_some
from scheduler.engine.objects import ObjectKey, Pod, Workload, copy_without_nulls
from scheduler.engine.objects.base import Manifest, read_field
from scheduler.engine.objects.kinds import identify_manifest
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.disruption import is_ready
from scheduler.engine.state.owners import MANAGED, controller_of
from scheduler.engine.validation.equivalence import are_equivalent
from scheduler.engine.validation.templates import TemplateSpec
from scheduler.what_if.assessment import Assessment
from scheduler.what_if.releases.contents import Contents
from scheduler.what_if.releases.references import list_references
from scheduler.what_if.result import Failure

_PULL_FAILURES = ("ImagePullBackOff", "ErrImagePull", "ErrImageNeverPull", "InvalidImageName")
_FAILURES = (
    *_PULL_FAILURES,
    "CrashLoopBackOff",
    "CreateContainerConfigError",
    "CreateContainerError",
    "RunContainerError",
)
_PLACEMENT = dict.fromkeys(
    ("nodeSelector", "affinity", "tolerations", "topologySpreadConstraints", "priorityClassName")
)
_NEVER_COMPLETES = "This hook never completes"
_IMAGE = re.compile(r"([\w.:\[\]-]+/)?[a-z0-9][a-z0-9._/-]*(?<!/)(:\w[\w.-]{0,127})?(@\w+:[0-9a-f]{32,})?", re.ASCII)


def judge_starts(assessment: Assessment, contents: Contents) -> Iterator[Caveat]:
    """Fail the changed workloads whose template cannot start, or is the one with which their pods already fail."""
    configuration = {found["metadata"]["name"] for found in contents.others if found["kind"] in ("ConfigMap", "Secret")}
    for hook in (found for found in contents.objects if found["kind"] == "Job"):
        if identify_manifest(hook) in assessment.deleted and (cause := find_defect(hook["spec"]["template"]["spec"])):
            yield Caveat.blocker("hook-never-completes", identify_manifest(hook), _NEVER_COMPLETES, f": {cause}.")
    changed = filter(assessment.required.__contains__, map(identify_manifest, contents.objects))
    parts = [(key, part) for key in changed for part in list_parts(assessment.run.after, key)]
    for key, part in parts:
        workload = assessment.run.after.cluster.get(*part)
        if key[0] not in MANAGED or not isinstance(workload, Workload) or workload.spec.replicas == 0:
            continue
        spec, owner = _get_pod_spec(workload), assessment.find_owner(key)
        if cause := find_defect(spec):
            assessment.failures.setdefault(key, Failure.quote("Its pods would not become ready", cause))
        elif failure := _find_repeated_failure(assessment.run.before, part, spec):
            cause, is_everywhere = failure
            if is_everywhere and configuration.isdisjoint(found.name for found in list_references(spec)):
                assessment.failures.setdefault(key, f"{cause}, and the release does not change the cause.")
            else:
                cure = "The release's ConfigMaps or Secrets may cure it" if is_everywhere else "New pods may fail too"
                yield Caveat.about("failing-pods", owner, f"{cause}. {cure}.")
        elif gates := _list_unproven_gates(assessment.run.before, spec):
            cause = f"No pod in the cluster has passed its readiness gate {list_some(gates)}."
            yield Caveat.about("readiness-gate", owner, cause)


def _list_unproven_gates(state: Simulation, spec: Manifest) -> list[str]:
    """Return the readiness gates of a pod spec whose condition no controller is seen to set."""
    gates = {str(gate.get("conditionType")) for gate in read_field(spec.get("readinessGates"), list[Manifest], [])}
    gates -= {"InPlaceUpdateReady"}  # OpenKruise sets it
    pods = cast(Iterable[Pod], state.objects("Pod")) if gates else ()
    return sorted(gates - {found.type for pod in pods for found in list_conditions(pod) if found.status == "True"})


def find_defect(pod_spec: Manifest) -> str:
    """Return why a kubelet could not start a pod with this spec, or ""."""
    spec = read_field(pod_spec, TemplateSpec, TemplateSpec())
    for container in (*spec.init_containers, *spec.containers):
        if container.image and not _IMAGE.fullmatch(container.image):
            return f'"{container.image[:200]}" is not a valid image name'
        own, shared = container.security_context, spec.security_context
        is_root = (shared.run_as_user if own.run_as_user is None else own.run_as_user) == 0
        if is_root and (shared.run_as_non_root if own.run_as_non_root is None else own.run_as_non_root):
            return f"container {container.name} has runAsNonRoot and runAsUser 0"
        for probe in (container.readiness_probe, container.startup_probe):
            port = probe.endpoint.port if probe and probe.endpoint else 0
            if isinstance(port, str) and all(declared.name != port for declared in container.ports):
                return f"container {container.name} has no port {port} for its probe"
    return ""


def _find_repeated_failure(before: Simulation, key: ObjectKey, spec: Manifest) -> tuple[str, bool] | None:
    """Describe a pod that fails with what `spec` keeps, and return whether no pod that has the same is ready."""
    if before.cluster.get(*key) is None:
        return None
    failing, ready, sameness = {}, set[str](), dict[ObjectKey, bool]()
    for pod in summarize_workload(before, key).pods:
        maker = before.cluster.get(*owner) if (owner := controller_of(pod)) else None
        if owner is None or not isinstance(maker, Workload) or not has_current_template(owner, maker, pod):
            continue
        old = _get_pod_spec(maker)
        if owner not in sameness:
            sameness[owner] = are_equivalent(old | _PLACEMENT, spec | _PLACEMENT)
        is_same = sameness[owner]
        if is_same and is_ready(before, pod):
            ready.add(pod.key)
        for report in list_waiting_containers(pod):
            keeps_image = report.reason in _PULL_FAILURES and _get_pull(old, report.container) == _get_pull(
                spec, report.container
            )
            if report.reason in _FAILURES and (is_same or keeps_image):
                failing[pod.key] = f"{pod.key} is in {report.reason}"
    return (failing[min(failing)], not ready) if failing else None


def _get_pod_spec(workload: Workload) -> Manifest:
    return read_field(copy_without_nulls(workload.spec.template or {}).get("spec"), Manifest, {})


def _get_pull(spec: Manifest, name: str) -> tuple[Any, ...]:
    """Return what decides whether a container's image can be pulled."""
    typed = read_field(spec, TemplateSpec, TemplateSpec())
    containers = (found for found in (*typed.init_containers, *typed.containers) if found.name == name)
    pulls = [(found.image, found.image_pull_policy == "Never") for found in containers]
    return pulls, typed.image_pull_secrets, typed.service_account_name
