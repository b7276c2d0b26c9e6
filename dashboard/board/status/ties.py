"""Writes the headline of a cycle whose tie the latest edit has decided."""

from dataclasses import replace

from dashboard.board.edits.menu import read_latest_result
from dashboard.board.status.schemas import Headline, StatusLine
from dashboard.cycles.presenters.loading import load_latest_cycle
from scheduler.engine.formatting import join_sentences
from scheduler.models import Cluster
from scheduler.services.ties import find_choice_edit
from scheduler.store.visibility import reveal_values


def write_tie_headline(line: StatusLine, cluster: Cluster, usual: Headline) -> Headline:
    """Return `usual`, unless the cycle has just followed its edit. It then has that edit's forecast and buttons."""
    edit = next(reversed(line.log.change_rows), None)
    has_own_actions = bool(usual.why_url or line.skip)
    if edit is None or line.page.kind != "lanes" or has_own_actions:
        return usual
    with reveal_values():  # no cycle reads a sensitive value
        cycle = load_latest_cycle(cluster, cluster.seq)
    tie = cycle.view["tie"] if cycle else None
    if cycle is None or tie is None or "overruled" not in tie:
        return usual
    choice = find_choice_edit(cluster.pk, cycle.view["popped_seq"])
    if choice is None or choice.first_seq != edit.first_seq:
        return usual
    forecast = read_latest_result(cluster, line.log).sentence
    note = join_sentences(f"Edit {line.log.change_numbers[-1]}: the draw gave `{tie['overruled']}`.", forecast)
    return replace(usual, title="", effect=line.details["Last step"], note=note, shows_edit=True)
