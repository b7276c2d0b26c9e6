"""Adds to the status line of a cycle whose tie the latest edit has decided."""

from django.urls import reverse

from dashboard.cycles.presenters.loading import load_latest_cycle
from dashboard.edits.menu import read_latest_result
from dashboard.status.schemas import StatusLine
from scheduler.engine.formatting import join_sentences
from scheduler.models import Cluster
from scheduler.services.ties import find_choice_edit
from scheduler.store.visibility import reveal_values


def add_tie_choice(line: StatusLine, cluster: Cluster) -> None:
    """The cycle follows its edit at once, so its line has that edit's forecast, Undo and Compare."""
    edit = line.log.last
    has_own_actions = bool(line.why_url or line.skip)
    if edit is None or line.state not in ("step", "end") or line.page.kind != "lanes" or has_own_actions:
        return
    with reveal_values():  # no cycle reads a sensitive value
        cycle = load_latest_cycle(cluster, cluster.seq)
    tie = cycle.view["tie"] if cycle else None
    if cycle is None or tie is None or "overruled" not in tie:
        return
    choice = find_choice_edit(cluster.pk, cycle.view["popped_seq"])
    if choice is None or choice.first_seq != edit.first_seq:
        return
    forecast = read_latest_result(cluster, line.log).sentence
    line.sentence = line.details["Last step"]
    line.note = join_sentences(f"Edit {edit.number}: the draw gave `{tie['overruled']}`.", forecast)
    line.compare_url = reverse("edit-compare", args=(cluster.name,), query={"since": edit.first_seq})
    line.shows_edit = True
