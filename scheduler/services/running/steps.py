"""The Step that always goes on: a cycle or one of its phases, or else the next visible change."""

from collections.abc import Sequence
from functools import partial

from scheduler import store
from scheduler.analysis.stepping import wait_for_change
from scheduler.engine.cycle.phases import MAIN_PHASES
from scheduler.engine.events import Event
from scheduler.engine.simulation.simulation import Simulation
from scheduler.models import Cluster
from scheduler.services.running.cycles import cycle_step, cycle_step_phase
from scheduler.services.writing.commit import write
from scheduler.services.writing.remaining_steps import load_snapshot_facts as load_snapshot_facts
from scheduler.services.writing.remaining_steps import recall_failures as recall_failures
from scheduler.store.cache import LRUCache

_ends: LRUCache[store.Identity, int] = LRUCache(64)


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
