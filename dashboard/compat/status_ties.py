"""Deprecated: `dashboard.board.status.decisions` returns a tie's words, and changes no line."""

from django.urls import reverse

from dashboard.board.status.schemas import StatusLine
from dashboard.compat.status_words import Words, describe_tie_choice
from scheduler.models import Cluster


def add_tie_choice(line: StatusLine, cluster: Cluster) -> None:
    words = describe_tie_choice(line, cluster, Words(why_url=line.why_url))
    if words.shows_edit and line.state in ("step", "end"):
        line.sentence, line.note, line.shows_edit = words.sentence, words.note, True
        line.title = ""
        since = line.log.edits[-1].first_seq
        line.compare_url = reverse("edit-compare", args=(cluster.name,), query={"since": since})
