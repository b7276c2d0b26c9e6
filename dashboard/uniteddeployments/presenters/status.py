"""Describe the differences between two consecutive statuses of a UnitedDeployment, for its history."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any, Literal, NamedTuple

from scheduler.engine.formatting import count, join_words
from scheduler.engine.objects.base import Manifest
from scheduler.engine.objects.patch import merge_patch
from scheduler.engine.objects.uniteddeployment_status import read_updated_revision

Sign = Literal["controller", "held", "back"]


class HistoryMessage(NamedTuple):
    """A history message, with names in backticks and no final period.

    `sign` selects its icon: "held" if a subset became unschedulable, "back" if it recovered, otherwise "controller".
    """

    text: str
    sign: Sign = "controller"


@dataclass(frozen=True)
class StatusSummary:
    """A summary of a UnitedDeployment's status.

    `split` holds the replicas by subset. `held` and `back` hold the Schedulable condition's message of each
    unschedulable and each schedulable subset. `replicas` counts existing pods except `reserved` ones, and `updated`
    counts those at the target revision `asked`.
    """

    split: Mapping[str, int] = field(default_factory=dict)
    held: Mapping[str, str] = field(default_factory=dict)
    back: Mapping[str, str] = field(default_factory=dict)
    replicas: int = 0
    updated: int = 0
    reserved: int = 0
    current: str = ""
    asked: str = ""


def summarize_status(status: Mapping[str, Any]) -> StatusSummary:
    """Summarize a UnitedDeployment's `status`, in either API version."""
    subsets = [one for one in status.get("subsetStatuses") or () if isinstance(one, dict)]
    conditions = {str(one.get("name")): _get_schedulable_condition(one) for one in subsets}
    return StatusSummary(
        split={str(one.get("name")): one.get("replicas") or 0 for one in subsets},
        held={name: _get_message(one) for name, one in conditions.items() if one.get("status") == "False"},
        back={name: _get_message(one) for name, one in conditions.items() if one.get("status") == "True"},
        replicas=status.get("replicas") or 0,
        updated=status.get("updatedReplicas") or 0,
        reserved=status.get("reservedPods") or 0,
        current=status.get("currentRevision") or "",
        asked=read_updated_revision(status),
    )


def _get_schedulable_condition(subset: Manifest) -> Manifest:
    return next((one for one in subset.get("conditions") or () if one.get("type") == "Schedulable"), {})


def _get_message(condition: Manifest) -> str:
    return str(condition.get("message") or condition.get("reason") or "")


def patch_status(status: Manifest, patch: Manifest) -> Manifest:
    """Return the status with the merge patch of an `ObjectPatched` event applied."""
    return merge_patch(status, patch.get("status") or {})


def describe_transition(before: StatusSummary, after: StatusSummary) -> list[HistoryMessage]:
    """Return messages that describe the changes between two statuses, most important first."""
    found = [
        HistoryMessage(f"`{name}` became unschedulable: {after.held[name]}", "held")
        for name in after.held
        if name not in before.held
    ]
    found += [
        HistoryMessage(f"`{name}` is tried again: {after.back[name]}", "back")
        for name in before.held
        if name in after.back
    ]
    if before.split != after.split and any((*before.split.values(), *after.split.values())):
        found.append(HistoryMessage(_describe_reallocation(before.split, after.split)))
    if before.asked != after.asked:
        found.append(HistoryMessage(f"rollout of revision `{shorten_revision(after.asked)}` started"))
    elif before.updated != after.updated and after.replicas:
        found.append(HistoryMessage(_format_rollout(after)))
    if before.current and before.current != after.current:
        found.append(HistoryMessage(f"revision `{shorten_revision(after.current)}` is rolled out"))
    return found


def _format_rollout(after: StatusSummary) -> str:
    """Format rollout progress as `2 of 5 pods updated`, adding the number of existing pods if it is not as desired."""
    there, asked = after.replicas + after.reserved, sum(after.split.values())
    tail = f", {there} of them created" if there < asked else f", {there} existing" if there > asked else ""
    return f"{after.updated} of {count(asked, 'pod')} updated{tail}"


def _describe_reallocation(before: Mapping[str, int], after: Mapping[str, int]) -> str:
    """Describe a change of allocation: all counts of a first one with up to five subsets, else the changed ones."""
    if not any(before.values()):
        before = {}
    changed = [name for name in {**before, **after} if before.get(name, 0) != after.get(name, 0)]
    if not before and len(after) <= 5:
        return f"split {', '.join(map(str, after.values()))}"
    parts = [f"`{name}` {before.get(name, 0)} → {after.get(name, 0)}" for name in changed[:3]]
    more = [f"{len(changed) - 3} more"] if len(changed) > 3 else []
    return f"split changed: {join_words([*parts, *more])}"


def shorten_revision(revision: str) -> str:
    """Return the hash at the end of a revision's name."""
    return revision.rpartition("-")[2]
