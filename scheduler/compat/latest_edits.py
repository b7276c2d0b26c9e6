"""Deprecated: finds and names the latest edit of a run. Use `services.edits.latest_change` and `edit_summaries`."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from scheduler import store
from scheduler.models import Cluster
from scheduler.models.edit import Edit
from scheduler.services.edits.edit_wording import Change, Update, describe_edits
from scheduler.services.edits.history import is_in_lineage
from scheduler.services.edits.latest_change import find_latest_change
from scheduler.services.edits.update_summaries import summarize_update
from scheduler.services.trials.forecasts import peek_pair
from scheduler.services.writing.edit_marks import EditMark, get_snapshot_seq, load_edit_marks


class _StartEvents(NamedTuple):
    first_seq: int
    last_seq: int


def find_run_start(cluster: Cluster, seq: int, marks: Sequence[EditMark] | None = None) -> _StartEvents:
    """Return the events of the last edit that can affect a pod. Without one, both are the snapshot's last."""
    change = find_latest_change(cluster, seq, marks)
    firsts = [part.first_seq for part in change.parts if not part.is_inert]
    return _StartEvents(firsts[-1] if firsts else change.last_seq, change.last_seq)


def find_last_change(cluster: Cluster, ranges: list[store.EventRange]) -> int | None:
    """Return the first event of the last edit that is not inert. The edits of one kubectl command count as one."""
    commands = find_latest_change(cluster, ranges[-1].last).commands
    return next((part.first_seq for command in commands[-1:] for part in command if not part.is_inert), None)


def find_last_edit(cluster: Cluster, ranges: list[store.EventRange]) -> Edit | None:
    """Return the last edit among these events, unless it is part of the cluster's start."""
    rows = Edit.objects.filter(cluster=cluster.pk, first_seq__lte=ranges[-1].last).defer("commands").reverse()
    edit = next((row for row in rows.iterator(20) if is_in_lineage(ranges, row.first_seq)), None)
    return edit if edit and edit.first_seq > get_snapshot_seq(cluster) else None


def list_update_wordings(kind: str, subject: str, update: Update) -> Iterator[str]:
    yield summarize_update((kind, "", ""), subject, update).text


def join_subject(action: str, subject: str) -> str:
    """Put the subject in its place after the verb, as in "Scale `shop/web` from 6 to 8"."""
    verb, separator, amounts = action.partition(" from ") if action.startswith("Scale from ") else (action, "", "")
    return f"{verb} {subject}{separator}{amounts}" if subject else action


def load_edit_ranges(cluster_id: int) -> dict[int, int]:
    """Map the first event of each edit, undone or not, to its `recorded_seq`."""
    return {mark.first_seq: mark.recorded_seq for mark in load_edit_marks(cluster_id)}


def has_pair(cluster: Cluster, edits: Sequence[Edit]) -> bool:
    """Return whether `get_pair` would answer without simulating."""
    return peek_pair(cluster, edits) is not None


def describe_change(cluster_id: int, first: int, last: int) -> Change:
    return describe_edits(cluster_id, [Edit(first_seq=first, last_seq=last)])
