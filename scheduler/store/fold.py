"""Folding the log: from the nearest checkpoint to any seq, across resets, and writing checkpoints."""

import logging

from scheduler.engine.events import HistoryPruned
from scheduler.engine.simulation.codec import codec
from scheduler.engine.simulation.simulation import Simulation
from scheduler.models import Checkpoint
from scheduler.store.log import (
    Stretch,
    check_kept,
    checkpoint_seq,
    events_between,
    events_in,
    find_replay_path,
    last_reset,
    pruned_seq,
)

CHECKPOINT_EVERY = 2_000
logger = logging.getLogger(__name__)


def load(cluster_id: int, seq: int) -> Simulation:
    """The state at `seq`, made from the nearest intact checkpoint that no reset has undone. Raises `Pruned`."""
    check_kept(cluster_id, seq)
    path = find_replay_path(cluster_id, seq)
    usable = (at for at in _list_checkpoints(cluster_id) if any(after < at <= last for after, last in path))
    simulation = next(filter(None, (_read_checkpoint(cluster_id, at) for at in usable)), None) or Simulation()
    remaining = [Stretch(max(after, simulation.seq), last) for after, last in path if last > simulation.seq]
    for event in events_in(cluster_id, remaining):
        simulation.apply(event)
    return simulation


def _list_checkpoints(cluster_id: int) -> list[int]:
    rows = Checkpoint.objects.filter(cluster_id=cluster_id, format=codec.CHECKPOINT_FORMAT)
    return list(rows.order_by("-seq").values_list("seq", flat=True))


def _read_checkpoint(cluster_id: int, seq: int) -> Simulation | None:
    """Return None if the checkpoint is damaged. zlib's checksum detects changed bytes."""
    blob = Checkpoint.objects.filter(cluster_id=cluster_id, seq=seq).values_list("blob", flat=True).first()
    try:
        simulation = codec.decode_checkpoint(bytes(blob or b""))
        if simulation.seq != seq:
            raise ValueError(f"it holds event {simulation.seq}")
    except (ValueError, TypeError) as error:
        logger.warning("Cluster %s: checkpoint %s is damaged (%s). `rebuild` repairs it.", cluster_id, seq, error)
        return None
    return simulation


def find_damaged_checkpoints(cluster_id: int) -> list[int]:
    """Return their event numbers, oldest first."""
    return [seq for seq in reversed(_list_checkpoints(cluster_id)) if _read_checkpoint(cluster_id, seq) is None]


def repair_checkpoint(cluster_id: int, seq: int) -> None:
    """Rewrite a checkpoint from the log. It is not deleted, because the first one marks how far undo can go."""
    blob = codec.encode_checkpoint(load(cluster_id, seq))
    Checkpoint.objects.filter(cluster_id=cluster_id, seq=seq).update(blob=blob)


def catch_up(simulation: Simulation, cluster_id: int, seq: int) -> Simulation:
    """`simulation` moved on to `seq`. After a reset in between it is another object: use what is returned."""
    if simulation.seq >= seq:
        return simulation
    if last_reset(cluster_id, simulation.seq, seq) or simulation.seq < pruned_seq(cluster_id):
        return load(cluster_id, seq)
    for event in events_between(cluster_id, simulation.seq, seq):
        if isinstance(event.happening, HistoryPruned):  # pruned meanwhile: the events just applied were its summary
            return load(cluster_id, seq)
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
