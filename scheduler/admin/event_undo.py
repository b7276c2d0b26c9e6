"""Offers Undo on the edits in a list of events, and says what else each would take back."""

from collections import defaultdict
from collections.abc import Iterable, Iterator
from itertools import groupby
from urllib.parse import urlencode

from django.urls import reverse
from django.utils.html import format_html
from django.utils.safestring import SafeString

from scheduler.engine.formatting import count
from scheduler.models import Cluster, Event
from scheduler.models.edit import Edit
from scheduler.selectors.edits import number_edits
from scheduler.services.trials.forecasts import list_edits_since


def render_edit_buttons(events: Iterable[Event], next_url: str) -> dict[int, SafeString]:
    """Return a button for the first listed event of each edit that is not undone, by the event's primary key."""
    by_cluster = defaultdict[Cluster, list[Event]](list)
    for event in events:
        by_cluster[event.cluster].append(event)
    return dict(pair for cluster, rows in by_cluster.items() for pair in _render_buttons(cluster, rows, next_url))


def _render_buttons(cluster: Cluster, events: list[Event], next_url: str) -> Iterator[tuple[int, SafeString]]:
    edits = list_edits_since(cluster, 0, cluster.seq)
    address = f"{reverse('undo', args=(cluster.name,))}?{urlencode({'next': next_url})}"
    numbers = number_edits(edits)
    for number, group in groupby(edits, lambda part: numbers[part.first_seq]):
        parts = list(group)
        edit = parts[0]
        own = (event for event in events for part in parts if part.first_seq <= event.seq <= part.last_seq)
        if event := next(own, None):
            button = format_html(
                '<button class="button" formaction="{}" name="range" value="{}-{}">Undo edit {}</button>'
                '<span class="quiet">{}</span>',
                address,
                edit.first_seq,
                cluster.seq,
                number,
                _describe_losses(cluster, edit, later_edits=numbers[edits[-1].first_seq] - number),
            )
            yield event.pk, button


def _describe_losses(cluster: Cluster, edit: Edit, later_edits: int) -> str:
    if edit.replaced_seq:
        return "Returns to the old run."
    if later_edits:
        return f"Also takes back {count(later_edits, 'later edit')}, and any steps since."
    return "Also takes back any steps since." if cluster.seq > edit.end_seq else ""
