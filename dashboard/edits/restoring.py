"""Does what the edits menu's Undo and Reset ask for, and says what that took back."""

from django.db import transaction

from scheduler.engine.errors import Refused
from scheduler.engine.formatting import count
from scheduler.models import Cluster
from scheduler.selectors.edits import EditLog, load_edits
from scheduler.services.reversals import apply_reversal, save_reversal
from scheduler.services.undo import undo_to


@transaction.atomic
def restore(cluster_id: int, target: str, seen_edit: int, actor: str) -> str:
    """Go back to a target of `restore_state`, and return a sentence about it. Raises `Refused`."""
    cluster = Cluster.objects.lock().get(pk=cluster_id)
    if target == "reversal":
        return apply_reversal(cluster, actor)
    log = load_edits(cluster_id, cluster.seq)
    if seen_edit != (log.last.first_seq if log.last else 0):
        raise Refused("The edits have changed since this page was loaded; nothing was undone.")
    if target == "undone" and log.restorable:
        undo_to(cluster_id, cluster.seq - 1, actor, cluster.seq)
        return f"Restored {count(log.restorable, 'edit')}."
    if target == "last" and log.last:
        steps = ", with the steps after it" if log.is_stepped else ""
        seq, text, label = log.last.undo_seq, f"Edit {log.total:,} is undone{steps}.", "Redo"
    else:
        seq = {"snapshot": log.snapshot_seq, "start": log.start_seq}.get(target, log.state_seq)
        if seq >= log.state_seq:
            raise Refused("Nothing to undo.")
        text, label = _describe_reset(log, load_edits(cluster_id, seq)), "Undo"
    undo_to(cluster_id, seq, actor, cluster.seq)
    save_reversal(cluster_id, text, label, to_seq=cluster.seq)
    return text


def _describe_reset(before: EditLog, after: EditLog) -> str:
    removed = before.standing - after.standing
    return f"Reset removed {count(removed, 'edit')}." if removed > 0 else "Reset took back the steps."
