"""Remembers how to take back the latest Undo, Reset or move of the start, until the cluster's next event."""

import msgspec

from scheduler import store
from scheduler.engine.errors import Refused
from scheduler.models import Cluster
from scheduler.services.undo import undo_to


class Reversal(msgspec.Struct, frozen=True):
    """`text` says what was done, and `label` is the button that takes it back while `head` is the latest event.

    That returns to event `to_seq`, or without one, to the previous start.
    """

    text: str
    label: str
    head: int
    to_seq: int | None = None

    @property
    def target(self) -> str:
        """The value of `to` with which the route `edit-restore` takes it back."""
        return "reversal"


def find_reversal(cluster: Cluster) -> Reversal | None:
    reversal = msgspec.convert(cluster.reversal, Reversal | None)
    return reversal if reversal and reversal.head == cluster.seq else None


def save_reversal(cluster_id: int, text: str, label: str, to_seq: int | None = None) -> None:
    """Call it in the transaction that did what `text` says."""
    reversal = Reversal(text, label, store.identity_of(cluster_id)[1], to_seq)
    Cluster.objects.filter(pk=cluster_id).update(reversal=msgspec.to_builtins(reversal))


def apply_reversal(cluster: Cluster, actor: str) -> str:
    """Take back what the locked cluster's reversal names, and return a sentence about it. Raises `Refused`."""
    reversal = find_reversal(cluster)
    if reversal is None:
        raise Refused("Nothing to undo.")
    if reversal.to_seq is None:
        Cluster.objects.filter(pk=cluster.pk).update(start_seqs=cluster.start_seqs[:-1], reversal=None)
        return "Undone."
    undo_to(cluster.pk, reversal.to_seq, actor, reversal.head)
    return "Redone." if reversal.label == "Redo" else "Undone."
