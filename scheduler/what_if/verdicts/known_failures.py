"""Finds out whether a new pod is known to fail, because the cluster's pods with the same template do."""

from typing import Any, NamedTuple

from scheduler.analysis.causes.reported import ReportedReason, list_waiting_containers
from scheduler.analysis.workloads.summaries import find_controller, summarize_workload
from scheduler.engine.controllers.pod_revisions import has_current_template
from scheduler.engine.objects import ObjectKey, Pod, Workload, copy_without_nulls
from scheduler.engine.objects.base import Manifest, read_field
from scheduler.engine.state.disruption import is_ready
from scheduler.engine.state.owners import controller_of
from scheduler.engine.state.state import SimulationState
from scheduler.engine.validation.equivalence import are_equivalent
from scheduler.engine.validation.templates import TemplateSpec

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


class _RepeatedFailure(NamedTuple):
    """A failure that new pods may repeat."""

    cause: str  # a clause that names a failing pod
    is_everywhere: bool  # whether no pod with that template is ready


class KnownFailures:
    """The templates in `source` whose pods all fail, in workloads that still have ready pods of another template.

    A workload without a ready pod has nothing to lose, so its new pods start like any others.
    """

    def __init__(self, source: SimulationState) -> None:
        self._source = source
        controllers = {controller_of(pod) for pod in source.cluster.select("Pod", _is_failing)}
        self._suspects = {find_controller(source, controller) for controller in controllers if controller}
        self._causes: dict[ObjectKey, str] = {}

    def explain_new_pod(self, before: SimulationState, after: SimulationState, pod: Pod) -> str:
        """Return why a new pod of a run does not start, or "". A workload that the run has changed may be cured."""
        owner = controller_of(pod) if self._suspects else None
        if owner is None or (key := find_controller(after, owner)) not in self._suspects:
            return ""
        controller, old, new = after.cluster.get(*owner), before.cluster.get(*key), after.cluster.get(*key)
        if not (isinstance(controller, Workload) and isinstance(old, Workload) and isinstance(new, Workload)):
            return ""
        if old.spec != new.spec or not has_current_template(after.cluster.objects, owner, controller, pod):
            return ""
        if owner not in self._causes:
            failure = find_repeated_failure(self._source, key, get_pod_spec(controller))
            can_lose = summarize_workload(self._source, key).ready
            self._causes[owner] = failure.cause if failure and failure.is_everywhere and can_lose else ""
        return self._causes[owner]


def find_repeated_failure(state: SimulationState, key: ObjectKey, spec: Manifest) -> _RepeatedFailure | None:
    """Find a pod of the workload that fails with what the pod spec keeps."""
    if state.cluster.get(*key) is None:
        return None
    failing, ready, sameness = {}, set[str](), dict[ObjectKey, bool]()
    for pod in summarize_workload(state, key).pods:
        controller = state.cluster.get(*owner) if (owner := controller_of(pod)) else None
        if owner is None or not isinstance(controller, Workload):
            continue
        if not has_current_template(state.cluster.objects, owner, controller, pod):
            continue
        old = get_pod_spec(controller)
        if owner not in sameness:
            sameness[owner] = are_equivalent(old | _PLACEMENT, spec | _PLACEMENT)
        is_same = sameness[owner]
        if is_same and is_ready(state, pod):
            ready.add(pod.key)
        for report in _list_failures(pod):
            is_pull = report.reason in _PULL_FAILURES
            if is_same or (is_pull and _get_pull(old, report.container) == _get_pull(spec, report.container)):
                failing[pod.key] = _describe_report(pod, report)
    return _RepeatedFailure(failing[min(failing)], not ready) if failing else None


def describe_pod_failure(pod: Pod) -> str:
    """Return a clause such as "shop/db-2 is in CrashLoopBackOff", or "" if none of the pod's containers fails."""
    return next((_describe_report(pod, report) for report in _list_failures(pod)), "")


def get_pod_spec(workload: Workload) -> Manifest:
    return read_field(copy_without_nulls(workload.spec.template or {}).get("spec"), Manifest, {})


def read_probe_delay_seconds(workload: Workload) -> int:
    """Return the longest `initialDelaySeconds` of the probes that a new pod must pass to be ready."""
    spec = read_field(get_pod_spec(workload), TemplateSpec, TemplateSpec())
    containers = (*spec.init_containers, *spec.containers)
    probes = (probe for container in containers for probe in (container.startup_probe, container.readiness_probe))
    return max((probe.initial_delay_seconds for probe in probes if probe), default=0)


def _is_failing(pod: Pod) -> bool:
    status = pod.status
    return bool(status and (status.container_statuses or status.init_container_statuses) and _list_failures(pod))


def _list_failures(pod: Pod) -> list[ReportedReason]:
    return [report for report in list_waiting_containers(pod) if report.reason in _FAILURES]


def _describe_report(pod: Pod, report: ReportedReason) -> str:
    return f"{pod.key} is in {report.reason}"


def _get_pull(spec: Manifest, name: str) -> tuple[Any, ...]:
    """Return what decides whether a container's image can be pulled."""
    typed = read_field(spec, TemplateSpec, TemplateSpec())
    containers = (found for found in (*typed.init_containers, *typed.containers) if found.name == name)
    pulls = [(found.image, found.image_pull_policy == "Never") for found in containers]
    return pulls, typed.image_pull_secrets, typed.service_account_name
