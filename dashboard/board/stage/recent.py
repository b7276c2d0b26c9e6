"""Finds what has happened since the latest change, which decides what the stage explains between decisions."""

from collections.abc import Sequence
from typing import NamedTuple

from scheduler import store
from scheduler.analysis.lives.facts import Reconcile
from scheduler.analysis.workloads import find_top_owner
from scheduler.engine.objects import ObjectKey
from scheduler.engine.queue.entry import UNSCHEDULABLE
from scheduler.engine.state.families import get_families
from scheduler.models import Cluster
from scheduler.selectors.history import find_run
from scheduler.selectors.lives import reading_run_list
from scheduler.store.visibility import reveal_values

_MAX_RECONCILES = 8  # the last ones may be of other UnitedDeployments
_MAX_WAITING = 50  # pods of one workload to look at


class RecentRun(NamedTuple):
    changed_seq: int  # the last event that changed a node or its pods
    has_harm: bool  # whether a pod was evicted or preempted
    reconciles: Sequence[Reconcile]  # the latest first
    failed: Sequence[str]  # those of the given pods that have failed an attempt
    cycle_owner: ObjectKey | None  # the top-level owner of the last cycle's pod


class _SubjectPods(NamedTuple):
    owner: ObjectKey
    queued: list[str]
    unschedulable: list[str]


def read_recent_run(cluster: Cluster, after: int, seq: int, queued: Sequence[str], cycle_pod: str) -> RecentRun:
    run = find_run(cluster, seq)
    with reading_run_list(cluster, run) as run_list:
        facts, lives = run_list.facts, run_list.lives
        present = {pod: found[-1] for pod in (*queued, cycle_pod) if (found := lives.list_lives(pod, run.seq))}
        return RecentRun(
            facts.last_change.get(run.seq),
            facts.last_harm.get(run.seq) > after,
            facts.list_reconciles(after, run.seq, _MAX_RECONCILES),
            [pod for pod in queued if pod in present and facts.has_failed(present[pod], after, run.seq)],
            present[cycle_pod].owner if cycle_pod in present else None,
        )


def read_subject_pods(cluster: Cluster, seq: int, subject: ObjectKey) -> _SubjectPods:
    """Return the waiting pods of the headline's workload or bare pod. A pod that it names comes first."""
    with reveal_values(), store.reading(cluster.pk, seq) as state:  # it reads no sensitive value
        owner = find_top_owner(state, subject)
        family = get_families(state).by_owner.get(owner)
        pods = family.pods if family else ()
        named = f"{subject[1]}/{subject[2]}" if subject[0] == "Pod" else ""
        keys = sorted((pod.key for pod in pods if not pod.node_name), key=lambda key: (key != named, key))
        places = {key: queued.place for key in keys[:_MAX_WAITING] if (queued := state.queued(key))}
    return _SubjectPods(owner, list(places), [key for key in places if places[key] == UNSCHEDULABLE])
