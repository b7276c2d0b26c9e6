"""Puts the requests of a drain before the cluster's admission webhooks and policies."""

import msgspec

from scheduler.engine.admission.requests import Request
from scheduler.engine.analysis.what_if.admission.reviews import review_request
from scheduler.engine.analysis.what_if.assessment import Assessment
from scheduler.engine.analysis.what_if.nodes import get_node
from scheduler.engine.analysis.what_if.result import Finding
from scheduler.engine.objects import merge_patch
from scheduler.engine.objects.base import get_key, namespace_of
from scheduler.engine.objects.pods import is_node_bound


def review_drain(assessment: Assessment, name: str) -> None:
    """Record what refuses, or may refuse, the cordon of a node and the eviction of its pods.

    Policies on nodes mostly concern other users, such as kubelets, so one that cannot be evaluated is only named.
    """
    run = assessment.run
    node = get_node(run.before, name)
    old = {**msgspec.to_builtins(node), "apiVersion": "v1", "kind": "Node"}
    if not node.spec.unschedulable:
        review = review_request(run, Request(merge_patch(old, {"spec": {"unschedulable": True}}), "UPDATE", old, True))
        if review.refusal:
            assessment.blockers.append(Finding("Node", "", name, f"It cannot be cordoned: {review.refusal}.", name))
        elif review.doubt:
            assessment.not_checked.append("admission policies on cordoning")
    for pod in (found.pod for found in run.before.cluster.pods_on(name) if not is_node_bound(found.pod)):
        metadata = {"name": pod.name, "namespace": namespace_of(pod)}
        review = review_request(run, Request({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": metadata}))
        assessment.webhooks += review.webhooks
        if review.refusal:
            cause = f"Its eviction is refused: {review.refusal}."
            assessment.blockers.append(Finding(*get_key("Pod", pod), cause, name))
        elif review.doubt:
            assessment.unknowns.append(f"The eviction of {pod.key}: {review.doubt}")
