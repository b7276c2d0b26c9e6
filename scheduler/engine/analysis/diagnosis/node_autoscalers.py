"""Reads from Events whether cluster-autoscaler or Karpenter is adding a node for a pod, or why it adds none."""

import re
from dataclasses import replace
from typing import Any

from scheduler.engine.analysis.diagnosis.causes import Link, Progress, Remedy, RootCause, format_key
from scheduler.engine.analysis.diagnosis.evidence import OPERATION_US, Evidence, get_created_us, quote
from scheduler.engine.analysis.diagnosis.reasons import classify_event
from scheduler.engine.analysis.diagnosis.remedies import build_patch_remedy
from scheduler.engine.analysis.diagnosis.reported import Report
from scheduler.engine.errors import Invalid
from scheduler.engine.formatting import format_amount
from scheduler.engine.objects import ObjectKey, Pod
from scheduler.engine.objects.base import get_key, read_field
from scheduler.engine.objects.karpenter import POOL_LABEL
from scheduler.engine.values.requests import pod_requests, scheduler_units

CLUSTER_AUTOSCALER: ObjectKey = ("Autoscaler", "", "cluster-autoscaler")
KARPENTER: ObjectKey = ("Autoscaler", "", "karpenter")
_NAME = r"[a-z0-9][-a-z0-9.]*"
_NOMINATION = re.compile(rf"(nodeclaim|node)/({_NAME})")
_POOL_LIMIT = re.compile(r"exceed limits for|limits have been exhausted|limits exceeded")
_POOL = re.compile(rf'(?:nodepool|provisioner)[ :=(]+\\?"?(?:NodePool=)?({_NAME})', re.IGNORECASE)
_GROUP = re.compile(r"\[\{(\S+) \d+->\d+")
_GROUP_LIMIT = re.compile(r"max node group size reached|max (?:total nodes|cluster \S+.*limit)")
_BACKOFF = re.compile(r"in backoff|not ready for scale-up")
_GROUP_FAILURES = ("FailedToScaleUpGroup", "ScaleUpTimedOut", "InsufficientCapacityError")
_CAPACITY_ADVICE = classify_event("FailedScaleUp").advice
_COST = "More nodes cost more. Podium does not simulate the autoscaler."


def trace_autoscaler(evidence: Evidence, pod: Pod) -> RootCause | None:
    """Return the cause in the newest Event of an autoscaler about an unschedulable pod, or None if there is none."""
    events = [event for event in evidence.reports.list_events("Pod", pod) if _is_from_autoscaler(event)]
    if not events:
        return None
    event = max(events, key=lambda event: (event.at_us or 0, event.reason == "Nominated"))
    name = "Karpenter" if event.reason in ("Nominated", "FailedScheduling") else "cluster-autoscaler"
    link = Link(f"{name} reports {quote(event)}", subject=get_key("Pod", pod))
    if event.reason == "Nominated":
        return _trace_nomination(evidence, pod, event, link)
    if event.reason == "FailedScheduling":
        return _trace_karpenter_refusal(evidence, pod, event, link)
    if event.reason == "TriggeredScaleUp":
        group = found[1].rpartition("/")[2] if (found := _GROUP.search(event.message)) else ""
        return _trace_scale_up(evidence, pod, event, link, ("NodeGroup", "", group) if group else CLUSTER_AUTOSCALER)
    cause = RootCause(
        link.text, _CAPACITY_ADVICE, "scale-up-failed", CLUSTER_AUTOSCALER, "cluster-autoscaler cannot add a node"
    )
    if event.reason == "FailedScaleUp" or (_BACKOFF.search(event.message) and not _GROUP_LIMIT.search(event.message)):
        return _add_failure(evidence, cause, events, event)
    if _GROUP_LIMIT.search(event.message):
        remedy = Remedy(
            "Raise the maximum size of the node group that suits the pod, or the cluster's resource limit",
            "low",
            (_COST,),
        )
        title = "cluster-autoscaler is at its size limit"
        return replace(cause, advice="", code="autoscaler-limit", title=title, remedies=(remedy,))
    advice = (
        "A new node of no group would fit the pod. If a group is meant for it, give the group's template the labels, "
        "taints and resources of its nodes (for an empty group, through its tags), and put it in the volume's zone."
    )
    return replace(cause, advice=advice, code="no-node-group", title="No node group suits the pod")


def _is_from_autoscaler(event: Report) -> bool:
    if event.reason == "FailedScheduling":
        return "karpenter" in event.component or event.message.startswith("Failed to schedule pod")
    return event.reason in ("Nominated", "TriggeredScaleUp", "NotTriggerScaleUp", "FailedScaleUp")


def _add_failure(evidence: Evidence, cause: RootCause, events: list[Report], quoted: Report) -> RootCause:
    """End the chain with the newest error of a scale-up, which the pod's own newest Event may not name."""
    failures = [event for event in events if event.reason == "FailedScaleUp" and event is not quoted]
    failures += evidence.reports.list_by_reason(*_GROUP_FAILURES)
    failure = max(failures, key=lambda event: event.at_us or 0, default=None)
    return (
        replace(cause, path=cause.chain, text=f"An attempt to add a node failed with {quote(failure)}")
        if failure
        else cause
    )


def _trace_scale_up(evidence: Evidence, pod: Pod, event: Report, link: Link, subject: ObjectKey) -> RootCause:
    """Return the state of a node that an autoscaler has promised: on its way, or overdue."""
    title = f"A node is on its way for {format_key(evidence.find_owner(pod))}"
    cause = RootCause(link.text, code="scale-up", subject=subject, title=title, since_us=event.at_us)
    failures = evidence.reports.list_by_reason(*_GROUP_FAILURES)
    has_failed = any(evidence.is_recent(failure.at_us, OPERATION_US) for failure in failures)
    is_overdue = not evidence.is_recent(event.at_us, OPERATION_US)
    created_us = get_created_us(pod)
    is_repeated = created_us is not None and not evidence.is_recent(created_us, 4 * OPERATION_US)
    if not (has_failed or is_overdue or is_repeated):
        return replace(cause, progress=Progress.WAITING, allows_search=False)
    advice = f"{_CAPACITY_ADVICE} If machines start but do not join, check their role, network and boot log."
    cause = replace(
        cause, advice=advice, code="scale-up-failed", title="The node that the autoscaler asked for has not come"
    )
    if has_failed:
        return _add_failure(evidence, cause, [], event)
    text = f"The pod has waited{evidence.describe_age(created_us or event.at_us)}, and no new node has taken it."
    return replace(cause, text=text, path=(link,), progress=Progress.UNEXPLAINED)


def _trace_nomination(evidence: Evidence, pod: Pod, event: Report, link: Link) -> RootCause:
    named = dict(_NOMINATION.findall(event.message))
    keys = [("NodeClaim", "default", named["nodeclaim"])] if "nodeclaim" in named else []
    keys += [("Node", "", named["node"])] if "node" in named else []
    if (cause := evidence.follow_problem([*keys, *_list_pools(evidence)])) and cause.progress.is_problem:
        return cause.prepend(link)
    subject = (keys[0][0], "", keys[0][2]) if keys else KARPENTER
    return _trace_scale_up(evidence, pod, event, link, subject)


def _list_pools(evidence: Evidence) -> list[ObjectKey]:
    return [key for key in evidence.custom_resources if key[0] == "NodePool"]


def _trace_karpenter_refusal(evidence: Evidence, pod: Pod, event: Report, link: Link) -> RootCause:
    limited = [part for part in event.message.split("; ") if _POOL_LIMIT.search(part)]
    if not limited:
        if (cause := evidence.follow_problem(_list_pools(evidence))) and cause.progress.is_problem:
            return cause.prepend(link)  # a pool that is not ready is left out of the message
        advice = (
            "Make a NodePool's requirements, taints and instance types suit the pod, or change the pod to suit one."
        )
        return RootCause(link.text, advice, "no-node-group", KARPENTER, "No NodePool suits the pod")
    name = found[1] if (found := _POOL.search(limited[0]) or _POOL.search(event.message)) else ""
    key = ("NodePool", "", name) if name else KARPENTER
    remedy = Remedy(f"Raise the limits of {format_key(key) if name else 'the NodePool'}", "low", (_COST,))
    title = f"{format_key(key) if name else 'A NodePool'} is at its limit"
    cause = RootCause(link.text, "", "autoscaler-limit", key, title, remedies=(remedy,))
    try:
        return _add_limit(evidence, pod, cause)
    except Invalid:
        return cause


def _add_limit(evidence: Evidence, pod: Pod, cause: RootCause) -> RootCause:
    """End the chain with the NodePool's most used limit, and suggest one that leaves room for the waiting pods."""
    pool = evidence.custom_resources.get(("NodePool", "default", cause.subject[2]))
    spec, status = (
        read_field(part, dict[str, Any], {}) for part in ((pool.spec, pool.status) if pool else (None, None))
    )
    limits, usage = (
        scheduler_units(read_field(part, dict[str, str | int], {}))
        for part in (spec.get("limits"), status.get("resources"))
    )
    if not limits:
        return cause
    requests = pod_requests(pod)
    resource = max(limits, key=lambda name: (usage.get(name, 0) + requests.get(name, 0)) / max(limits[name], 1))
    nodes = [node for node in evidence.state.objects("Node") if node.labels.get(POOL_LABEL) == cause.subject[2]]
    used, summary = usage.get(resource, 0), evidence.workloads.get(evidence.find_owner(pod))
    needed = max(requests.get(resource, 0), 1) * (len(summary.pending) if summary else 1)
    step = max(used // len(nodes) if nodes else 0, 2 * requests.get(resource, 0), 1)
    raised = format_amount(resource, max(used, limits[resource]) + -(-needed * 5 // 4 // step) * step)
    shown = [format_amount(resource, amount) for amount in (used, limits[resource])]
    title = f"Raise the {resource} limit of {format_key(cause.subject)} to {raised}"
    remedy = build_patch_remedy(
        evidence.state, title, cause.subject, {("spec", "limits", resource): raised}, "low", _COST
    )
    text = f"{format_key(cause.subject)} has {shown[0]} of its {resource} limit of {shown[1]} in use."
    title = f"{format_key(cause.subject)} is at its {resource} limit"
    return replace(cause, text=text, title=title, path=cause.chain, remedies=(replace(remedy, edits=()),))
