"""The Step that always goes on: a cycle or one of its phases, or else the next visible change."""

from collections.abc import Sequence
from datetime import datetime
from functools import partial

from scheduler import store
from scheduler.analysis.settling import Failures
from scheduler.analysis.stepping import SnapshotFacts, wait_for_change
from scheduler.engine.cycle.phases import MAIN_PHASES
from scheduler.engine.events import Event
from scheduler.engine.simulation.simulation import Simulation
from scheduler.models import Cluster
from scheduler.services.commit import write
from scheduler.services.cycles import cycle_step, cycle_step_phase
from scheduler.services.edit_marks import load_edit_marks, load_snapshot_seq
from scheduler.services.snapshot_analyses import recall_facts
from scheduler.store.cache import LRUCache

_MAX_OBSERVED = 5_000  # events
_ends: LRUCache[store.Identity, int] = LRUCache(64)
_facts: LRUCache[tuple[int, datetime, int, bool], SnapshotFacts] = LRUCache(32)


def take_step(cluster_id: int, actor: str = "", *, by_phase: bool = False) -> int | None:
    """Do the next thing that a person can see. Return the number of its last event, or None if nothing is left."""
    stepped = cycle_step_phase(cluster_id, actor, MAIN_PHASES) if by_phase else cycle_step(cluster_id, actor)
    if stepped is not None:
        return stepped.committed.last_seq

    def decide(state: Simulation) -> Sequence[Event]:
        stored_seq = store.clip_seq(cluster_id, state.seq)  # during a run, the clock has just advanced
        return wait_for_change(state, recall_failures(cluster_id, stored_seq), partial(load_snapshot_facts, cluster_id))

    committed = write(cluster_id, decide, actor, is_step=True)
    if committed.events:
        return committed.last_seq
    _ends.put(store.get_identity(cluster_id), committed.last_seq)
    return None


def has_ended(cluster: Cluster, seq: int) -> bool:
    """Return whether a Step of this process has found nothing left to do at event `seq`."""
    return _ends.get(store.get_identity(cluster.pk)) == seq


def load_snapshot_facts(cluster_id: int, state: Simulation) -> SnapshotFacts:
    """Return the facts of the cluster's snapshot, masked if `state` is, so that the two can be compared."""
    key = *store.get_identity(cluster_id), load_snapshot_seq(cluster_id), state.is_masked
    return _facts.get_or_create(key, partial(recall_facts, cluster_id, is_masked=state.is_masked))


def recall_failures(cluster_id: int, seq: int) -> Failures:
    """Return what a run from the last edit to event `seq` would have observed, so that steps end where it ends."""
    lineage = store.lineage(cluster_id, seq)
    since = _find_last_progress(cluster_id, lineage)
    failures = Failures(store.read_time(cluster_id, since))
    failures.observe(store.events_in(cluster_id, store.clip_ranges(lineage, max(since, seq - _MAX_OBSERVED))))
    return failures


def _find_last_progress(cluster_id: int, lineage: Sequence[store.EventRange]) -> int:
    """Return the number of the last event of the snapshot, an edit, a binding or a scenario's step."""
    snapshot, marks = load_snapshot_seq(cluster_id), load_edit_marks(cluster_id)
    for after, last in reversed(store.clip_ranges(lineage, snapshot)):
        seqs = [
            *(mark.last_seq for mark in marks if after < mark.last_seq <= last),
            *(row.seq for row in store.newest_of_kind(cluster_id, "ScenarioStepPlayed", after, last)),
            store.find_last_binding(cluster_id, after, last),
        ]
        if any(seqs):
            return max(seqs)
    return snapshot
