"""Folding the log: from the nearest checkpoint to any seq, across resets, and writing checkpoints."""

from scheduler.engine.simulation.codec import codec
from scheduler.engine.simulation.simulation import Simulation
from scheduler.models import Checkpoint
from scheduler.store.log import checkpoint_seq, events_between, last_reset

CHECKPOINT_EVERY = 2_000


def load(cluster_id: int, seq: int) -> Simulation:
    """The state at `seq`, made from the nearest checkpoint at or before it."""
    checkpoint = (
        Checkpoint.objects.filter(cluster_id=cluster_id, seq__lte=seq, format=codec.CHECKPOINT_FORMAT)
        .order_by("-seq")
        .first()
    )
    start = codec.decode_checkpoint(bytes(checkpoint.blob)) if checkpoint else Simulation()
    return catch_up(start, cluster_id, seq)


def catch_up(simulation: Simulation, cluster_id: int, seq: int) -> Simulation:
    """`simulation` moved on to `seq`. After a reset in between it is another object: use what is returned."""
    if simulation.seq >= seq:
        return simulation
    if reset := last_reset(cluster_id, simulation.seq, seq):
        reset_seq, to_seq = reset
        event = next(events_between(cluster_id, reset_seq - 1, reset_seq))
        simulation = load(cluster_id, to_seq)
        simulation.apply(event)
    for event in events_between(cluster_id, simulation.seq, seq):
        simulation.apply(event)
    return simulation


def has_shortcut(cluster_id: int, after: int, seq: int) -> bool:
    """Whether a checkpoint spares most of the way from `after` to `seq`."""
    return seq - after > CHECKPOINT_EVERY and checkpoint_seq(cluster_id, seq) > after + CHECKPOINT_EVERY // 2


def mark_of(simulation: Simulation) -> tuple[int, int]:
    """Changes with all that a careless reader could do to a state: events, and snapshots, which have a memory."""
    return simulation.seq, simulation.cluster.snapshot_number


def size_of(simulation: Simulation) -> int:
    """Objects held: what a copy of the state costs in memory and time."""
    return sum(map(len, simulation.cluster.objects.values()))


def checkpoint_due(simulation: Simulation) -> int:
    """Events that may pass between checkpoints: writing one costs as much as the cluster is large."""
    return max(CHECKPOINT_EVERY, size_of(simulation) // 4)


def checkpoint_write(cluster_id: int, simulation: Simulation, every: int = CHECKPOINT_EVERY) -> bool:
    """Keep `simulation`, which must be committed, if enough happened since the last checkpoint."""
    if simulation.seq - checkpoint_seq(cluster_id, simulation.seq) < every:
        return False
    checkpoint_save(cluster_id, simulation.seq, codec.encode_checkpoint(simulation))
    return True


def checkpoint_save(cluster_id: int, seq: int, blob: bytes) -> None:
    Checkpoint.objects.bulk_create(
        [Checkpoint(cluster_id=cluster_id, seq=seq, format=codec.CHECKPOINT_FORMAT, blob=blob)],
        ignore_conflicts=True,
    )
