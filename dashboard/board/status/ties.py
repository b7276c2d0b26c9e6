"""Words the status line of a cycle whose tie the latest edit has decided."""

from dashboard.board.edits.menu import read_latest_result
from dashboard.board.status.schemas import StatusLine, Words
from dashboard.cycles.presenters.loading import load_latest_cycle
from scheduler.engine.formatting import join_sentences
from scheduler.models import Cluster
from scheduler.services.ties import find_choice_edit
from scheduler.store.visibility import reveal_values


def describe_tie_choice(line: StatusLine, cluster: Cluster, usual: Words) -> Words:
    """The cycle follows its edit at once, so its line has that edit's forecast, Undo and Compare."""
    edit = line.log.last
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
    note = join_sentences(f"Edit {edit.number}: the draw gave `{tie['overruled']}`.", forecast)
    return usual._replace(sentence=line.details["Last step"], note=note, shows_edit=True)
