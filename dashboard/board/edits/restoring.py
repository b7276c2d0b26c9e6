"""Does what the edits menu's Undo, Reset and Make this the start ask for, and says what happened."""

from django.db import transaction

from scheduler.engine.errors import Refused
from scheduler.engine.formatting import count
from scheduler.models import Cluster
from scheduler.models.transactions import write_atomically
from scheduler.selectors.edits import EditLog, load_edits
from scheduler.selectors.history import History, Position
from scheduler.services.edits.edit_removal import remove_edit
from scheduler.services.edits.edit_wording import Change
from scheduler.services.edits.reversals import Reversal, apply_reversal, save_reversal, undo_reversibly
from scheduler.services.edits.undo import check_paused, undo_to
from scheduler.services.writing.commit import check_writable
from scheduler.services.writing.edit_marks import get_snapshot_seq


def restore(cluster_id: int, target: str, seen_edit: int, actor: str) -> str:
    """Undo, redo or reset as `target` says, and return a sentence about it. `restore_state` lists the targets.

    `seen_edit` is the first event of the last edit that the user saw. Raises `Refused` if that is no longer the last,
    or if there is nothing to undo.
    """
    cluster = Cluster.objects.get(pk=cluster_id)
    log = load_edits(cluster_id, cluster.seq)
    seen_logs = [log]
    if target == "reversal" and log.reversal and log.reversal.to_seq is None:  # the moved start's page offers it too
        seen_logs.append(load_edits(cluster_id, log.start_seq))
    if seen_edit not in (seen.last.first_seq if seen.last else 0 for seen in seen_logs):
        raise Refused("The edits have changed since this page was loaded; nothing was undone.")
    if target == "reversal":
        return apply_reversal(cluster, actor)
    if target == "undone" and log.restorable:
        undo_to(cluster_id, cluster.seq - 1, actor, cluster.seq)
        return f"Restored {count(log.restorable, 'edit')}."
    if target in ("snapshot", "start"):
        return _reset(cluster, log, log.start_seq if target == "start" else log.snapshot_seq, actor)
    return _undo_edit(cluster, log, target, actor)


@transaction.atomic
def move_start(cluster_id: int, seq: int | None) -> str:
    """Make event `seq`, or else the latest, the start, offer Undo, and return a sentence about it.

    It locks the cluster. An event within an edit stands for that edit's last. Raises `Refused` for a mirror or a
    running cluster, and for an event that was undone or precedes the snapshot.
    """
    check_writable(cluster_id)
    cluster = Cluster.objects.lock().get(pk=cluster_id)
    check_paused(cluster_id)
    if seq and seq < get_snapshot_seq(cluster):
        raise Refused("This moment precedes the snapshot, so it cannot be the start.")
    history = History(cluster, Position(seq or cluster.seq))
    if history.is_undone:
        raise Refused("This moment was undone, so it cannot be the start.")
    start_seq = history.finish_edit()
    has_moved = start_seq != history.find_restart().seq
    if not has_moved and start_seq in (cluster.start_seqs or ()):
        return "This is the start already."
    Cluster.objects.filter(pk=cluster_id).update(start_seqs=[*(cluster.start_seqs or ()), start_seq])
    text = "The start has moved." if has_moved else "The start stays here, and later edits follow it."
    save_reversal(cluster, Reversal(text, "Undo", cluster.seq))
    return text


def _undo_edit(cluster: Cluster, log: EditLog, target: str, actor: str) -> str:
    """Undo what `target` names ("last", "only-SEQ" or "from-SEQ"), offer Redo, and return a sentence about it.

    Raises `Refused` if it names no listed edit.
    """
    scope, _, first_seq = target.partition("-")
    named = (listed for listed in log.edits if str(listed.first_seq) == first_seq)
    edit = log.undone_first if target == "last" else next(named, None)
    if edit is None or scope not in ("last", "only", "from"):
        raise Refused("Nothing to undo.")
    steps = ", with the steps after it" if log.is_stepped else ""
    if scope == "only":
        text = f"“{Change(edit.action, edit.subject).title}” is undone{steps}."
        with write_atomically():
            head = remove_edit(cluster.pk, edit.first_seq, actor, cluster.seq)
            save_reversal(cluster, Reversal(text, "Redo", head, cluster.seq))
        return text
    text = f"Edit {edit.number:,} is undone{steps}."
    if edit.number != log.total:
        text = f"Undo took back {log.name_edits_from(edit)}."
    undo_reversibly(cluster, edit.undo_seq, actor, text, "Redo")
    return text


def _reset(cluster: Cluster, log: EditLog, seq: int, actor: str) -> str:
    """Take the cluster back to event `seq`, offer Undo, and return a sentence on the edits removed and kept.

    Raises `Refused` if nothing has followed that event.
    """
    if seq >= log.state_seq:
        raise Refused("Nothing to undo.")
    kept = load_edits(cluster.pk, seq).standing
    removed = log.standing - kept
    text = f"Reset removed {count(removed, 'edit')}." if removed > 0 else "Reset took back the steps."
    if kept and seq > log.snapshot_seq:
        text += f" It kept {count(kept, 'edit')} from before the start."
    undo_reversibly(cluster, seq, actor, text, "Undo")
    return text
