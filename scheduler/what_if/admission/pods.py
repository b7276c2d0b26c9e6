"""Reviews the new and updated pods of a finished run for what the simulated controllers do not check."""

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace

import msgspec

from scheduler.analysis.operators import STAND_IN_LABEL
from scheduler.analysis.workloads import find_controller
from scheduler.engine.admission.admission import SYSTEM_PRIORITIES, admit
from scheduler.engine.admission.rejections import Rejected
from scheduler.engine.admission.requests import Request
from scheduler.engine.controllers.creation import build_admission_context, build_pod
from scheduler.engine.errors import Invalid
from scheduler.engine.objects import ObjectKey, Pod, Workload
from scheduler.engine.objects.base import namespace_of
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.listing import is_listed, is_missing
from scheduler.engine.state.owners import controller_of
from scheduler.engine.state.pod_security import check_pod_security
from scheduler.engine.state.webhooks import WEBHOOK_KINDS, get_namespace_labels
from scheduler.engine.workloads.in_place import was_updated_in_place
from scheduler.what_if.admission.reviews import (
    BINDING,
    MUTATING_POLICY_KINDS,
    POLICY,
    Review,
    build_stored_manifest,
    doubt_mutation,
    has_reviewers,
    lacks_values,
    review_request,
)
from scheduler.what_if.run import Run, needs_copy

_CHECKED_IF_LISTED = {
    "ServiceAccounts": ("ServiceAccount",),
    "admission webhooks": WEBHOOK_KINDS,
    "admission policies": (POLICY, BINDING),
}


def review_new_pods(run: Run) -> Iterator[tuple[list[Pod], Review]]:
    """Yield the pods that each controller created and got scheduled, with the review of one of them."""
    state, groups = run.after, dict[ObjectKey, list[Pod]]()
    for pod in run.list_placed():
        old = run.before.pod(pod.key)
        if (owner := controller_of(pod)) and (old is None or old.uid != pod.uid or old.node_name):
            groups.setdefault(owner, []).append(pod)
    is_reviewed = has_reviewers(state)
    for owner, pods in groups.items():
        if needs_copy(state, pods[-1]) and (refusal := _check_copy(state, pods[-1])):
            yield pods, Review(refusal)
        elif is_reviewed:
            yield pods, review_request(run, build_pod_request(state, owner, pods[-1]), is_retried=True)


def review_updated_pods(run: Run) -> Iterator[tuple[Pod, Review]]:
    """Yield one pod of each controller that has updated pods in place, with the review of that update."""
    if not has_reviewers(run.after):
        return
    samples = {}
    for key in sorted(run.after.changes.objects):
        old, new = run.before.cluster.get(*key), run.after.cluster.get(*key)
        if isinstance(old, Pod) and isinstance(new, Pod) and was_updated_in_place(old, new):
            samples[controller_of(new)] = new
    for owner, pod in samples.items():
        if owner is not None:
            before, after = (build_pod_request(state, owner, pod) for state in (run.before, run.after))
            yield pod, review_request(run, replace(after, operation="UPDATE", old=before.manifest), is_retried=True)


def doubt_pending_pod(run: Run, pod: Pod) -> str:
    """Return a sentence if a mutating policy may change this new pod or its workload, and so let it fit, or else ""."""
    state, owner, old = run.after, controller_of(pod), run.before.pod(pod.key)
    if not owner or (old and not old.node_name) or not any(state.objects(MUTATING_POLICY_KINDS[1])):
        return ""
    requests, key = [build_pod_request(state, owner, pod)], find_controller(state, owner)
    if state.cluster.get(*key):
        live = build_stored_manifest(run.before, key) if run.before.cluster.get(*key) else None
        requests.append(Request(build_stored_manifest(state, key), "UPDATE" if live else "CREATE", live))
    labels = get_namespace_labels(state, namespace_of(pod))
    return next(filter(None, (doubt_mutation(state, request, labels) for request in requests)), "")


def _check_copy(state: Simulation, pod: Pod) -> str:
    """Return the API server's error for the copy of a pod whose controller is not simulated, or ""."""
    name = pod.spec.priority_class_name
    if name and name not in SYSTEM_PRIORITIES and is_missing(state, "PriorityClass", "", name):
        return f"no PriorityClass with name {name} was found"
    try:
        check_pod_security(state, namespace_of(pod), pod)
    except Rejected as error:
        return error.detail
    return ""


def build_pod_request(state: Simulation, owner: ObjectKey, pod: Pod) -> Request:
    """Return the request that created the pod. Of an operator's pod, only the metadata is known."""
    workload = state.cluster.get(*owner)
    if isinstance(workload, Workload) and workload.spec.template and STAND_IN_LABEL not in pod.labels:
        manifest = build_pod(state, owner, workload.spec.template, f"{owner[2]}-0", {})
        with suppress(Invalid):
            admitted = admit("Pod", manifest, build_admission_context(state))
            del admitted["metadata"]["uid"]
            return Request(admitted, lacks_values=lacks_values(state, owner))
    return Request({"apiVersion": "v1", "kind": "Pod", "metadata": msgspec.to_builtins(pod.metadata)}, is_partial=True)


def list_unchecked(state: Simulation) -> list[str]:
    """Return what the admission of a new object could depend on, but the input does not show."""
    names = [name for name, kinds in _CHECKED_IF_LISTED.items() if not _is_shown(state, kinds)]
    may_mutate = state.settings.behavior.has_mutating_policies and not _is_shown(state, MUTATING_POLICY_KINDS)
    return names + ["mutating admission policies"] * (may_mutate and "admission policies" not in names)


def _is_shown(state: Simulation, kinds: tuple[str, ...]) -> bool:
    """Return whether the input lists all of these kinds. Plain files that list one are taken to list the others."""
    is_plain = state.settings.get_coverage().lists.keys() <= {"events"}
    return (any if is_plain else all)(is_listed(state, kind) for kind in kinds)
