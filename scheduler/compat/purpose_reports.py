"""Deprecated: what became of the pods that an edit was tried for. Use `scheduler.selectors.command_results`."""

from collections import defaultdict
from collections.abc import Collection
from typing import NamedTuple

from scheduler import store
from scheduler.analysis.health import Health
from scheduler.analysis.lost_nodes import list_lost_nodes
from scheduler.analysis.workloads import WorkloadSummary, summarize_workloads
from scheduler.engine.formatting import list_objects
from scheduler.engine.objects import ObjectKey
from scheduler.engine.objects.base import get_key
from scheduler.engine.objects.pods import is_active
from scheduler.engine.simulation.simulation import Simulation
from scheduler.models import Cluster
from scheduler.models.edit import Edit
from scheduler.services.edits.purposes import Target, read_purpose

_ON_NODES, _PENDING = ("is on a node", "are on nodes"), ("is still Pending", "are still Pending")
_SHORT, _GONE = ("is short of pods", "are short of pods"), ("has no pod left", "have no pods left")
_UNPLACED, _STRANDED = ("is Pending", "are Pending"), ("is on a lost node", "are on lost nodes")
_DELETED = ("is gone", "are gone")
_WHOLE = ("has all its pods on nodes", "have all their pods on nodes")
_STUCK = ("waits for an extra pod", "wait for extra pods")
_WORST_FIRST = (_PENDING, _UNPLACED, _STRANDED, _SHORT, _STUCK, _GONE, _DELETED, _ON_NODES, _WHOLE)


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
