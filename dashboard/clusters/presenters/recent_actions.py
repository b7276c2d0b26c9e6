"""Recent changes to clusters that users made or triggered, read from the event logs."""

from collections import deque
from collections.abc import Iterator
from dataclasses import dataclass
from heapq import merge
from itertools import chain, groupby, islice

from dashboard.clusters.presenters.timeline import (
    DONE,
    OBJECT_KINDS,
    SCENARIO_KINDS,
    build_status_filter,
    describe_action,
    name_write,
)
from scheduler import store
from scheduler.engine.formatting import count
from scheduler.models import Cluster, Event
from scheduler.services.accounts.restrictions import Reader, get_visible_clusters
from scheduler.services.edits.edit_wording import CHANGE_PROFILES, KEEP_SETTINGS, describe_configuration_change
from scheduler.services.writing.actors import ActorFinder

KINDS = (*OBJECT_KINDS, *SCENARIO_KINDS, "ProfileChanged", "TieWinnerChosen", "Reset")
MAX_EVENTS = 50_000  # events examined per cluster
CLUSTERS = 100  # only the newest clusters are examined
SINGLY = 3  # longer runs of similar events are summarized as a count
CHUNK = 200


@dataclass(frozen=True, slots=True)
class RecentAction:
    """A change and who made it. `seq` is its event, or the last of several. `order` sorts actions across clusters."""

    cluster: Cluster
    seq: int
    order: int
    actor: str
    text: str


def list_recent_actions(limit: int, user: Reader = None) -> list[RecentAction]:
    """Return the latest user changes in the clusters that `user` can see, newest first, excluding initial objects."""
    each = map(_list_actions, get_visible_clusters(user).order_by("-pk")[:CLUSTERS])
    return list(islice(merge(*each, key=lambda deed: deed.order, reverse=True), limit))


def _list_actions(cluster: Cluster) -> Iterator[RecentAction]:
    first = max(store.find_creation_seq(cluster.pk), cluster.seq - MAX_EVENTS)
    rows = Event.objects.filter(cluster=cluster, seq__gt=first, kind__in=KINDS).exclude(actor="")
    newest = rows.exclude(build_status_filter()).order_by("-seq").defer("payload").iterator(CHUNK)
    actors = ActorFinder(cluster.pk)
    for _, run in groupby(
        newest, lambda row: (row.actor, actors.is_in_edit(row), row.kind, row.object_key.partition("/")[0])
    ):
        yield from _summarize_run(cluster, run, actors)


def _summarize_run(cluster: Cluster, run: Iterator[Event], actors: ActorFinder) -> Iterator[RecentAction]:
    rows = list(islice(run, SINGLY + 1))
    newest = rows[0]
    if len(rows) > SINGLY and newest.kind in DONE:
        kind = newest.object_key.partition("/")[0]
        total, oldest = deque(enumerate(chain(rows, run), 1), maxlen=1).pop()
        actor = " and ".join(sorted({actors.find(oldest), actors.find(newest)}))
        many = count(total, kind, kind + ("es" if kind.endswith("s") else "s"))
        done = name_write(newest) if name_write(newest) == name_write(oldest) else DONE[newest.kind]
        yield _build_action(cluster, newest, actor, f"{many} {done}")
        return
    for row in chain(rows, run):
        if title := _describe_event(row, actors):
            yield _build_action(cluster, row, actors.find(row), title)


def _describe_event(row: Event, actors: ActorFinder) -> str:
    """Return "" for a setting that nobody asked for, as when a step or a scale starts the controllers."""
    if row.kind != "ProfileChanged":
        return describe_action(row)
    action = describe_configuration_change(row).action
    if action == CHANGE_PROFILES:
        return "Profiles changed"
    return "Settings changed" if actors.starts_edit(row) and action != KEEP_SETTINGS else ""


def _build_action(cluster: Cluster, row: Event, actor: str, text: str) -> RecentAction:
    return RecentAction(cluster, row.seq, row.pk, actor, text)
