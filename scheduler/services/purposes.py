"""Reads what a tried edit was for, and says what became of that."""

from collections import defaultdict

import msgspec

from scheduler import store
from scheduler.analysis.workloads import WorkloadSummary, summarize_workloads
from scheduler.engine.formatting import format_name, join_words, list_names
from scheduler.engine.objects import ObjectKey
from scheduler.engine.objects.pods import is_active
from scheduler.engine.simulation.simulation import Simulation
from scheduler.models import Cluster
from scheduler.models.edit import Edit

_ON_NODES, _PENDING = ("is on a node", "are on nodes"), ("is still Pending", "are still Pending")
_SHORT, _GONE = ("lacks pods on nodes", "lack pods on nodes"), ("has no pod", "have no pods")
_WHOLE = ("has all its pods on nodes", "have all their pods on nodes")


class Target(msgspec.Struct, frozen=True, array_like=True):
    """A top-level workload or a bare pod. `pod` is the Pending pod, as `namespace/name`, if the edit was for one."""

    owner: ObjectKey
    pod: str = ""


class Purpose(msgspec.Struct, frozen=True, omit_defaults=True):
    """What `Edit.purpose` holds. Every reader of the cluster sees it, so it has names but no values.

    `verdict` is that of the what-if that was tried. `assumptions` are those of it that applied, each as a clause.
    """

    title: str = ""
    targets: tuple[Target, ...] = ()
    verdict: str = ""
    assumptions: tuple[str, ...] = ()


def read_purpose(edit: Edit) -> Purpose:
    """Return an empty purpose for an edit that Try did not make."""
    return msgspec.convert(edit.purpose or {}, Purpose)


def describe_purpose(cluster: Cluster, edit: Edit, state_seq: int) -> str:
    """Say, with markup, where the pods that the edit was for are at event `state_seq`. Return "" if it had none."""
    targets = read_purpose(edit).targets
    if not targets:
        return ""
    names: defaultdict[tuple[str, str], list[str]] = defaultdict(list)
    with store.reading(cluster.pk, state_seq) as state:
        workloads: dict[ObjectKey, WorkloadSummary] = {}
        for namespace in {target.owner[1] for target in targets}:
            workloads |= summarize_workloads(state, namespace)
        for name, fate in dict.fromkeys(_find_fate(state, target, workloads.get(target.owner)) for target in targets):
            names[fate].append(name)
    fates = (fate for fate in (_PENDING, _SHORT, _GONE, _ON_NODES, _WHOLE) if fate in names)
    return " ".join(f"{list_names(names[fate])} {fate[len(names[fate]) > 1]}." for fate in fates)


def describe_assumptions(edit: Edit, forecast_verdict: str) -> str:
    """Say what the tried what-if assumed, if its verdict is not the forecast's. Otherwise return ""."""
    purpose = read_purpose(edit)
    if purpose.verdict in ("", forecast_verdict):
        return ""
    said = f"The what-if's verdict was “{purpose.verdict}”"
    return f"{said}: it assumed that {join_words(purpose.assumptions)}." if purpose.assumptions else f"{said}."


def _find_fate(state: Simulation, target: Target, workload: WorkloadSummary | None) -> tuple[str, tuple[str, str]]:
    """Return the name to show, and what to say of it in the singular and the plural."""
    pod = state.pod(target.pod) if target.pod else None
    if pod and is_active(pod):
        return pod.key, _ON_NODES if pod.node_name else _PENDING
    name = format_name(target.owner)
    if workload is None or not (workload.pods or workload.desired):
        return name, _GONE
    if workload.scheduled < workload.desired or len(workload.pending) > len(workload.reserved):
        return name, _SHORT
    return name, _ON_NODES if target.owner[0] == "Pod" else _WHOLE
