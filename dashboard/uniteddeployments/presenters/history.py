"""Build a UnitedDeployment's history from the event log, with the pods created and deleted after each entry."""

import sys
from bisect import bisect_left
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from itertools import groupby, pairwise
from operator import itemgetter
from typing import Any

from django.db.models import Q, QuerySet, TextField
from django.db.models.functions import Cast

from dashboard.common.formatting import format_clock
from dashboard.uniteddeployments.forms import describe_edits
from dashboard.uniteddeployments.presenters.status import (
    HistoryMessage,
    Sign,
    StatusSummary,
    describe_transition,
    patch_status,
    summarize_status,
)
from scheduler.engine.formatting import count
from scheduler.engine.objects import ObjectKey
from scheduler.engine.objects.base import Manifest
from scheduler.engine.objects.pods import DELETION_CAUSE
from scheduler.engine.simulation.simulation import Simulation
from scheduler.models import Cluster, Event
from scheduler.selectors.cycles import build_lineage_filter
from scheduler.selectors.owned_pods import (
    chunks,
    find_bindings,
    find_node_between,
    find_owned_pods,
    list_created_workloads,
)

MOMENTS, EVENTS, PODS = 40, 600, 400
WRITTEN = ("ObjectAdded", "ObjectUpdated")
PODS_SHOWN = 6


@dataclass(frozen=True)
class HistoryPod:
    """A pod that was created or deleted. `node` is "" if it was not scheduled; `is_there`
    is whether it still exists.
    """

    name: str
    subset: str
    node: str = ""
    is_there: bool = False


@dataclass
class Moment:
    """An entry in a UnitedDeployment's history, at event `seq`: a user's edit (`is_person`) or a reconcile."""

    seq: int
    at_us: int
    words: list[HistoryMessage]
    standing: StatusSummary
    is_person: bool = False
    made: list[HistoryPod] = field(default_factory=list)
    gone: list[HistoryPod] = field(default_factory=list)

    @property
    def sign(self) -> Sign:
        return next((one.sign for one in self.words if one.sign != "controller"), "controller")


def load_history(cluster: Cluster, head: int, simulation: Simulation, key: ObjectKey) -> list[Moment]:
    """Return the latest history entries up to event `head`, at most `MOMENTS`, oldest first."""
    rows = Event.objects.filter(
        build_lineage_filter(cluster.pk, head), cluster_id=cluster.pk, object_key="/".join(key)
    ).order_by("-seq")
    newest = list(rows.exclude(kind="ReconcilePlanned")[:EVENTS])
    made = list_created_workloads(cluster.pk, head, key, newest[-1].seq) if newest else []
    found = list(_merge_repeats(_iterate_entries(reversed(newest), made)))[-MOMENTS:]
    if found:
        _add_pods(found, _load_pod_changes(cluster.pk, head, simulation, key, found[0].seq))
    return found


def _merge_repeats(found: Iterable[Moment]) -> Iterator[Moment]:
    """Merge consecutive history entries with the same text into the first one, with a repeat count."""
    for _, alike in groupby(found, key=lambda one: one.words):
        first, *more = alike
        if more:
            first.words = [*first.words[:-1], HistoryMessage(f"{first.words[-1].text} (x{len(more) + 1})")]
        yield first


def _iterate_entries(rows: Iterable[Event], made: Sequence[tuple[int, str, int]]) -> Iterator[Moment]:
    """Yield a history entry for each edit, warning and notable status change in the event rows.

    A reconcile's entry has the number of its `Reconciled` event. `made` lists the created workloads as (event number,
    subset, replicas), because the status only counts them after the next reconcile.
    """
    manifest: Manifest = {}
    status: Manifest = {}
    last = StatusSummary()
    reconcile_event, words = None, list[HistoryMessage]()
    for row in rows:
        if row.kind == "Reconciled":
            reconcile_event, words = row, []
        elif row.kind == "EventRecorded":
            words.append(HistoryMessage(row.payload["message"]))
            if row.payload["type"] == "Warning":
                last = _add_created_workloads(last, made, reconcile_event, row)
                yield Moment((reconcile_event or row).seq, row.at_us, [words.pop()], last)
        elif row.kind in WRITTEN:
            written = row.payload["manifest"]
            changes = describe_edits(manifest, written) if manifest else [_describe_creation(written)]
            manifest, status = written, written.get("status") or status
            last = replace(summarize_status(status), split=last.split or summarize_status(status).split)
            if changes:
                yield Moment(row.seq, row.at_us, [HistoryMessage(one) for one in changes], last, is_person=True)
        elif row.kind == "ObjectPatched":
            status = patch_status(status, row.payload["patch"])
            before, last = last, _add_created_workloads(summarize_status(status), made, reconcile_event, row)
            if found := [*describe_transition(before, last), *words]:
                yield Moment((reconcile_event or row).seq, row.at_us, found, last)
            words = []


def _add_created_workloads(
    told_of: StatusSummary, made: Sequence[tuple[int, str, int]], reconcile_event: Event | None, row: Event
) -> StatusSummary:
    """Return the status summary plus the replicas of the workloads created between `reconcile_event` and `row`."""
    if reconcile_event is None:
        return told_of
    first, end = (bisect_left(made, seq, key=itemgetter(0)) for seq in (reconcile_event.seq + 1, row.seq))
    own = {subset: replicas for _, subset, replicas in made[first:end]}
    return replace(told_of, split={**told_of.split, **own}) if own else told_of


def _describe_creation(manifest: Manifest) -> str:
    spec = manifest.get("spec") or {}
    subsets = (spec.get("topology") or {}).get("subsets") or ()
    replicas = spec.get("replicas")
    asked = "replicas unset" if replicas is None else count(replicas, "replica")
    return f"created with {asked} over {count(len(subsets), 'subset')}"


def _load_pod_changes(
    cluster_id: int, head: int, simulation: Simulation, key: ObjectKey, since: int
) -> list[tuple[int, bool, HistoryPod]]:
    """Return the owned pods' creations and deletions after event `since` as (seq, was created, pod), oldest first.

    A pod counts as deleted from the start of its grace period.
    """
    is_terminated = Q(kind="ObjectPatched", text__contains=f'"{DELETION_CAUSE}"')
    is_removed = Q(kind="ObjectDeleted") & ~Q(text__contains='"has_stopped"')
    subsets = find_owned_pods(cluster_id, head, simulation, key)
    events: list[tuple[int, str, str]] = []
    for names in chunks(subsets):
        rows: QuerySet[Event] = Event.objects.filter(
            build_lineage_filter(cluster_id, head),
            cluster_id=cluster_id,
            seq__gt=since,
            object_key__in=names,
        ).order_by("-seq")
        rows = rows.annotate(text=Cast("payload", TextField())).filter(
            Q(kind="ObjectAdded") | is_terminated | is_removed
        )
        events += rows.values_list("seq", "kind", "object_key")[:PODS]
    events = sorted(events, reverse=True)[:PODS]
    nodes = _find_pod_nodes(events, find_bindings(cluster_id, head, (about for _, _, about in events)))
    found = []
    for seq, kind, about in events:
        name = about.rpartition("/")[2]
        pod = simulation.pods.get(f"{key[1]}/{name}")
        node = nodes[seq] or (pod.node_name if pod and kind == "ObjectAdded" else "")
        found.append((seq, kind == "ObjectAdded", HistoryPod(name, subsets[about], node, pod is not None)))
    return found[::-1]


def _find_pod_nodes(events: Sequence[tuple[int, str, str]], places: dict[str, list[tuple[int, str]]]) -> dict[int, str]:
    """Return the pod's node for each creation or deletion in `events` (newest first), by event number.

    A StatefulSet reuses pod names, so only bindings within that pod's lifetime count.
    """
    moments: dict[str, list[int]] = {}
    for seq, _, about in reversed(events):
        moments.setdefault(about, [0]).append(seq)
    for seqs in moments.values():
        seqs.append(sys.maxsize)
    found = {}
    for seq, kind, about in events:
        place = moments[about].index(seq)
        first = place if kind == "ObjectAdded" else place - 1
        found[seq] = find_node_between(places.get(about, ()), moments[about][first], moments[about][first + 1])
    return found


def _add_pods(found: Sequence[Moment], pods: Iterable[tuple[int, bool, HistoryPod]]) -> None:
    """Attach each created or deleted pod to the last history entry before it."""
    place = 0
    for seq, came, pod in pods:
        while place + 1 < len(found) and found[place + 1].seq <= seq:
            place += 1
        (found[place].made if came else found[place].gone).append(pod)


def find_last_allocation(found: Sequence[Moment], seq: int, start_us: int) -> dict[str, Any] | None:
    """Return the event number and time of the last allocation change up to `seq`, or None if `found` has none."""
    known = [one for one in found if one.seq <= seq]
    for before, after in reversed(list(pairwise(known))):
        if before.standing.split != after.standing.split:
            return {"seq": after.seq, "clock": format_clock(after.at_us, start_us)}
    return None


def build_rows(found: Sequence[Moment], start_us: int) -> list[dict[str, Any]]:
    """Return the rows of the history table, newest first."""
    return [
        {
            "moment": one,
            "clock": format_clock(one.at_us, start_us),
            "made": one.made[:PODS_SHOWN],
            "gone": one.gone[:PODS_SHOWN],
            "more_made": one.made[PODS_SHOWN:],
            "more_gone": one.gone[PODS_SHOWN:],
        }
        for one in reversed(found)
    ]
