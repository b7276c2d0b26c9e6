"""Reads what a tried edit was for, and says what became of that."""

from collections import defaultdict
from collections.abc import Collection
from enum import StrEnum
from typing import NamedTuple

import msgspec

from scheduler import store
from scheduler.analysis.health import Health
from scheduler.analysis.lost_nodes import list_lost_nodes
from scheduler.analysis.workloads import WorkloadSummary, summarize_workloads
from scheduler.engine.formatting import count, join_words, list_objects
from scheduler.engine.objects import ObjectKey
from scheduler.engine.objects.base import get_key
from scheduler.engine.objects.pods import is_active
from scheduler.engine.simulation.simulation import Simulation
from scheduler.models import Cluster
from scheduler.models.edit import Edit
from scheduler.what_if.edit_outcome import EditOutcome
from scheduler.what_if.result import VERDICTS

_ON_NODES, _PENDING = ("is on a node", "are on nodes"), ("is still Pending", "are still Pending")
_SHORT, _GONE = ("is short of pods", "are short of pods"), ("has no pod left", "have no pods left")
_UNPLACED, _STRANDED = ("is Pending", "are Pending"), ("is on a lost node", "are on lost nodes")
_DELETED = ("is gone", "are gone")
_WHOLE = ("has all its pods on nodes", "have all their pods on nodes")
_STUCK = ("waits for an extra pod", "wait for extra pods")
_WORST_FIRST = (_PENDING, _UNPLACED, _STRANDED, _SHORT, _STUCK, _GONE, _DELETED, _ON_NODES, _WHOLE)


class Assumed(StrEnum):
    """What a what-if can take for granted, where Run does otherwise. The values are stored."""

    EARLIER_STATE = "earlier-state"
    SETTLED = "settled"
    NO_SCENARIO = "no-scenario"
    STAND_INS = "stand-ins"
    PODS_STOP_AT_ONCE = "pods-stop-at-once"
    PODS_KEEP_RUNNING = "pods-keep-running"
    AUTOSCALERS_RUN = "autoscalers-run"
    NO_AUTOSCALER = "no-autoscaler"
    DAEMONS_FIRST = "daemons-first"
    WITHIN_BUDGET = "within-budget"
    KUBECTL_REFUSES = "kubectl-refuses"
    HOOK_STOPS = "hook-stops"
    WORST_TIES = "worst-ties"
    ALL_PENDING = "all-pending"
    CONTROLLERS_RUN = "controllers-run"


_EITHER_WAY = {
    Assumed.EARLIER_STATE: "the cluster is as it was when the question was asked",
    Assumed.SETTLED: "the waiting pods are scheduled before the change",
    Assumed.NO_SCENARIO: "the cluster's scenario and unfinished drains are not played",
    Assumed.STAND_INS: "a controller that is not simulated replaces its pods",
}
_HOPEFUL = {
    Assumed.PODS_STOP_AT_ONCE: "deleted pods stop at once",
    Assumed.AUTOSCALERS_RUN: "the autoscalers are on",
    Assumed.DAEMONS_FIRST: "DaemonSet pods get their room on a new node first",
    Assumed.WITHIN_BUDGET: "a workload may stay degraded within its disruption budget",
}
_CAUTIOUS = {
    Assumed.PODS_KEEP_RUNNING: "no pod finishes",
    Assumed.NO_AUTOSCALER: "no autoscaler adds a node",
    Assumed.KUBECTL_REFUSES: "kubectl refuses a node that has an unmanaged pod or local data",
    Assumed.HOOK_STOPS: "the release stops at a hook that does not run",
    Assumed.WORST_TIES: "ties fall the worst way that it tried",
    Assumed.ALL_PENDING: "the pods that are Pending anyway must get a node too",
}
_REORDERING = {
    Assumed.CONTROLLERS_RUN: "the controllers already run, which queues new pods in another order",
}
_DECISIVE = {Assumed.WITHIN_BUDGET, Assumed.KUBECTL_REFUSES, Assumed.HOOK_STOPS, Assumed.ALL_PENDING}
"""Each of these has set the verdict wherever it applied. The others only can have."""


class Target(msgspec.Struct, frozen=True, array_like=True):
    """A top-level workload or a bare pod. `pod` is the Pending pod, as `namespace/name`, if the edit was for one."""

    owner: ObjectKey
    pod: str = ""


class Purpose(msgspec.Struct, frozen=True, omit_defaults=True):
    """What `Edit.purpose` holds. Every reader of the cluster sees it, so it has names but no values.

    `verdict` is that of the what-if that was tried. `assumptions` are those of it that applied.
    `fixed` is the workload that a fix was found for. `harmed` has the workloads and bare pods that the what-if left
    short, and `nodes_added` counts its autoscalers' nodes.
    """

    title: str = ""
    targets: tuple[Target, ...] = ()
    verdict: str = ""
    assumptions: tuple[Assumed, ...] = ()
    fixed: ObjectKey | None = None
    harmed: tuple[ObjectKey, ...] | None = None
    nodes_added: int | None = None


def read_purpose(edit: Edit) -> Purpose:
    """Return an empty purpose for an edit that Try did not make."""
    return msgspec.convert(edit.purpose or {}, Purpose)


class PurposeReport(NamedTuple):
    """`text` has markup. `troubled` are the pods and workloads of which it has bad news.

    If several of its workloads are short of pods, `short` counts them, and `text` leaves them out.
    """

    text: str = ""
    troubled: frozenset[ObjectKey] = frozenset()
    short: int = 0


def report_purpose(cluster: Cluster, edit: Edit, state_seq: int) -> PurposeReport:
    """Say where the pods that the edit was for are at event `state_seq`. The text is "" if it had none."""
    targets = read_purpose(edit).targets
    if not targets:
        return PurposeReport()
    keys: defaultdict[tuple[str, str], list[ObjectKey]] = defaultdict(list)
    with store.reading(cluster.pk, state_seq) as state:
        workloads: dict[ObjectKey, WorkloadSummary] = {}
        for namespace in {target.owner[1] for target in targets}:
            workloads |= summarize_workloads(state, namespace)
        lost = list_lost_nodes(state)
        for key, fate in (_find_fate(state, target, workloads.get(target.owner), lost) for target in targets):
            keys[fate].append(key)
    if list(keys) == [_WHOLE] and len(targets) > 2:
        return PurposeReport(f"The {len(keys[_WHOLE]):,} affected workloads {_WHOLE[1]}.")
    short = len(keys.pop(_SHORT)) if len(keys.get(_SHORT, ())) > 1 else 0
    fates = [fate for fate in _WORST_FIRST if fate in keys]
    bad_fates = [fate for fate in fates if fate not in (_ON_NODES, _WHOLE)]
    if short or len(fates) > 2:  # there is no room for the good news
        fates = bad_fates
    text = " ".join(f"{list_objects(keys[fate])} {fate[len(keys[fate]) > 1]}." for fate in fates)
    return PurposeReport(text, frozenset(key for fate in bad_fates for key in keys[fate]), short)


def describe_assumptions(edit: Edit, forecast_verdict: str, outcome: EditOutcome | None = None) -> str:
    """Say what the tried what-if assumed, if its verdict, harm or new nodes are not the forecast's. Else return ""."""
    purpose = read_purpose(edit)
    if not purpose.verdict or forecast_verdict not in VERDICTS:
        return ""
    if purpose.verdict != forecast_verdict:
        ranks: dict[str, int] = {verdict: rank for rank, verdict in enumerate(VERDICTS)}
        clauses = _EITHER_WAY | (_HOPEFUL if ranks[purpose.verdict] > ranks[forecast_verdict] else _CAUTIOUS)
        difference = f"said “{purpose.verdict}”"
    elif outcome and (difference := _describe_difference(purpose, outcome)):
        clauses = _EITHER_WAY | _HOPEFUL | _CAUTIOUS | _REORDERING
        clauses = {assumption: text for assumption, text in clauses.items() if assumption not in _DECISIVE}
    else:
        return ""
    relevant = [assumption for assumption in purpose.assumptions if assumption in clauses]
    decisive = [assumption for assumption in relevant if assumption in _DECISIVE]
    assumed = join_words([clauses[assumption] for assumption in decisive or relevant])
    return f"The what-if {difference}; it assumed that {assumed}." if assumed else f"The what-if {difference}."


def _describe_difference(purpose: Purpose, outcome: EditOutcome) -> str:
    """Return a predicate such as "added 5 nodes instead of 4", or "" if the two agree."""
    if purpose.harmed is None or outcome.is_cut_short:
        return ""
    foreseen = dict.fromkeys((*outcome.harmed, *outcome.failing))
    clauses = []
    if only_there := [key for key in purpose.harmed if key not in foreseen and key not in outcome.doubted]:
        clauses.append(f"also harmed {list_objects(only_there)}")
    if only_here := [key for key in foreseen if key not in purpose.harmed]:
        clauses.append(f"spared {list_objects(only_here)}")
    if purpose.nodes_added is not None and purpose.nodes_added != outcome.nodes_added:
        clauses.append(f"added {count(purpose.nodes_added, 'node')} instead of {outcome.nodes_added:,}")
    return ", and ".join(clauses)


def _find_fate(
    state: Simulation, target: Target, workload: WorkloadSummary | None, lost: Collection[str]
) -> tuple[ObjectKey, tuple[str, str]]:
    """Return the object to name, and what to say of it in the singular and the plural."""
    pod, owner = state.pod(target.pod) if target.pod else None, target.owner
    if pod and is_active(pod) and pod.node_name not in lost:
        return get_key("Pod", pod), _ON_NODES if pod.node_name else _PENDING
    if workload is None or not (workload.pods or workload.desired):
        return owner, _DELETED if owner[0] == "Pod" else _GONE
    if owner[0] == "Pod":
        return owner, _STRANDED if workload.stranded else _UNPLACED if workload.pending else _ON_NODES
    if workload.health.is_short:
        return owner, _SHORT
    return owner, _WHOLE if workload.health is Health.WHOLE else _STUCK
