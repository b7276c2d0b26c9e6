"""Remembers how to take back the latest Undo, Reset or move of the start, until the cluster's next event."""

from functools import partial

import msgspec
from msgspec.structs import replace

from scheduler.engine.errors import Refused
from scheduler.models import Cluster
from scheduler.services.edits.undo import check_paused
from scheduler.services.resources.clusters import cluster_reset

_MAX_EARLIER = 9


class Reversal(msgspec.Struct, frozen=True):
    """`text` says what was done, and `label` is the button that takes it back while `head` is the latest event.

    That returns to event `to_seq`, or without one, to the previous start. Then the last of `earlier` is offered.
    """

    text: str
    label: str
    head: int
    to_seq: int | None = None
    earlier: tuple["Reversal", ...] = ()

    @property
    def target(self) -> str:
        """The value of `to` with which the route `edit-restore` takes it back."""
        return "reversal"


def find_reversal(cluster: Cluster) -> Reversal | None:
    reversal = msgspec.convert(cluster.reversal, Reversal | None)
    return reversal if reversal and reversal.head == cluster.seq else None


def save_reversal(cluster: Cluster, reversal: Reversal) -> None:
    """`cluster` is as it was before what the reversal takes back."""
    previous = find_reversal(cluster)
    earlier = (*previous.earlier, replace(previous, earlier=())) if previous else ()
    _store_reversal(cluster.pk, replace(reversal, earlier=earlier[-_MAX_EARLIER:]))


def _store_reversal(cluster_id: int, reversal: Reversal | None) -> None:
    Cluster.objects.filter(pk=cluster_id).update(reversal=msgspec.to_builtins(reversal))


def _find_previous(reversal: Reversal, head: int) -> Reversal | None:
    return replace(reversal.earlier[-1], head=head, earlier=reversal.earlier[:-1]) if reversal.earlier else None


def undo_reversibly(cluster: Cluster, to_seq: int, actor: str, text: str, label: str) -> None:
    """Undo everything after event `to_seq`, and save the way back with it. Raises `Refused`."""
    check_paused(cluster.pk)
    reversal = Reversal(text, label, cluster.seq + 1, cluster.seq)
    cluster_reset(cluster.pk, to_seq, actor, cluster.seq, also=partial(save_reversal, cluster, reversal))


def apply_reversal(cluster: Cluster, actor: str) -> str:
    """Take back what the cluster's reversal names, and return a sentence about it. Raises `Refused`."""
    reversal = find_reversal(cluster)
    if reversal is None:
        raise Refused("Nothing to undo.")
    if reversal.to_seq is None:
        previous = _find_previous(reversal, cluster.seq)
        unchanged = Cluster.objects.filter(pk=cluster.pk, start_seqs=cluster.start_seqs)
        unchanged.update(start_seqs=cluster.start_seqs[:-1], reversal=msgspec.to_builtins(previous))
        return "Undone."
    check_paused(cluster.pk)
    offer_previous = partial(_store_reversal, cluster.pk, _find_previous(reversal, cluster.seq + 1))
    cluster_reset(cluster.pk, reversal.to_seq, actor, reversal.head, also=offer_previous)
    return "Redone." if reversal.label == "Redo" else "Undone."
