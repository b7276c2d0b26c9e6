"""Names a whole command for a headline: in the past tense, with its values, and true before any step has followed."""

import re
from collections.abc import Iterable, Iterator, Sequence
from datetime import datetime

from django.db.models import QuerySet

from scheduler import store
from scheduler.engine.config.strategy import list_strategies
from scheduler.engine.events import parse_subject_key
from scheduler.engine.explain.plugin_names import describe_plugin
from scheduler.engine.formatting import capitalize, count, format_name, join_words, strip_markup
from scheduler.engine.objects import ObjectKey, api_kind, get_kind
from scheduler.models import Cluster, Event
from scheduler.models.edit import Edit
from scheduler.services.edit_marks import is_applied_fix
from scheduler.services.edit_wording import (
    CHANGE_PROFILES,
    MainChange,
    describe_edit,
    describe_settings,
    find_main_change,
    pluralize_kind,
    select_edit_events,
)
from scheduler.services.helm_commands import is_helm_session, name_command, read_release_status
from scheduler.services.purposes import read_purpose
from scheduler.services.update_summaries import list_update_wordings, make_plain
from scheduler.store.cache import LRUCache
from scheduler.store.visibility import reveal_values

_MAX_LENGTH = 60  # visible characters, which leave half of a headline at 1,366 px to the effect
_PAST = {
    **{verb: f"{verb}ed" for verb in ("Add", "Allow", "Install", "Load", "Lower", "Taint", "Uncordon", "Uninstall")},
    **{verb: f"{verb}d" for verb in ("Change", "Create", "Delete", "Disable", "Enable", "Raise", "Recreate")},
    **{verb: f"{verb}d" for verb in ("Reduce", "Remove", "Restore", "Resume", "Scale", "Update", "Upgrade", "Use")},
    "Apply": "Applied",
    "Cancel": "Cancelled",
    "Drain": "Started a drain of",
    "Force-delete": "Force-deleted",
    "Give": "Gave",
    "Keep": "Kept",
    "Label": "Labelled",
    "Let": "Let",
    "Lose": "Lost",
    "Make": "Made",
    "Restart": "Started a restart of",
    "Retry": "Retried",
    "Roll": "Rolled",
    "Run": "Ran",
    "Set": "Set",
}
_NODES_TITLE = re.compile(r"(Drain|Lose) (pool )?([^\s,]+)(?: and ([^\s,]+))?(, ignoring budgets|, with a fix)?")
_SECOND_CLAUSE = re.compile(r", (?!ignoring |with |\d)| and | or ")
_summaries: LRUCache[tuple[int, datetime, int, int], str] = LRUCache(2_000)


def summarize_command(cluster: Cluster, rows: Sequence[Edit]) -> str:
    """Return a clause such as "Scaled `shop/web` from 6 to 8". `rows` are all the edits of one command."""
    key = cluster.pk, cluster.created, rows[0].first_seq, rows[-1].last_seq
    return _summaries.get_or_create(key, lambda: _choose_wording(_list_wordings(cluster, rows)))


def _choose_wording(wordings: Iterable[str]) -> str:
    """Return the first that fits, or else the shortest."""
    long = []
    for wording in wordings:
        if len(strip_markup(wording)) <= _MAX_LENGTH:
            return wording
        long.append(wording)
    return min(long, key=len)


def _list_wordings(cluster: Cluster, rows: Sequence[Edit]) -> Iterator[str]:
    first, events = rows[0], select_edit_events(cluster.pk, rows)
    if is_helm_session(first.session) and (release := _word_release(events)):
        yield release
        return
    title = make_plain(cluster.applied_fix if is_applied_fix(cluster, first) else read_purpose(first).title)
    if nodes := _NODES_TITLE.fullmatch(title):
        yield from _word_node_title(cluster, first, nodes)
        return
    main = find_main_change(events, _choose_lead)
    if main is None:
        yield from _word_settings(cluster, first, events, title)
        return
    if title:
        yield _word_title(title, (*main.keys, *main.others), is_drain=first.is_drain)
    yield from _word_objects(main, is_drain=first.is_drain)


def _quote(name: str) -> str:
    return f"`{make_plain(name)}`"


def _put_in_past(action: str) -> str:
    verb, space, rest = action.partition(" ")
    return f"{_PAST[verb]}{space}{rest}" if verb in _PAST else f"Tried “{action}”"


def _word_release(events: QuerySet[Event]) -> str:
    command, status = name_command(events), read_release_status(events)
    if command is None:
        return ""
    action, name = command[0].replace("Helm ", ""), _quote(command[1].partition("/")[2])
    if status == "failed":
        return f"Failed to {action.lower()} {name}"
    if status.startswith("pending"):
        return f"Started to {action.lower()} {name}"
    return f"{_put_in_past(action)} {name}"


def _word_node_title(cluster: Cluster, row: Edit, title: re.Match[str]) -> list[str]:
    """A stored title does not say whether it names a node or a zone."""
    verb, noun, name, second, remark = title.groups("")
    if second:
        subjects = [f"{_quote(name)} and {_quote(second)}", "2 nodes"]
        return [f"{_PAST[verb]} {subject}{remark}" for subject in subjects]
    if not noun and _has_states(cluster, row):
        with reveal_values(), store.reading(cluster.pk, row.first_seq - 1) as state:
            noun = "" if state.cluster.get("Node", "", name) else "zone "
    return [f"{_PAST[verb]} {noun}{_quote(name)}{remark}"]


def _has_states(cluster: Cluster, row: Edit) -> bool:
    return row.first_seq > store.pruned_seq(cluster.pk)


def _word_title(title: str, keys: Iterable[ObjectKey], *, is_drain: bool) -> str:
    """Put what Try called its edit in the past tense. Nodes that must first be drained are not yet removed."""
    names = {format_name(key) for key in keys}
    marked = " ".join(_quote(word) if word in names else word for word in title.split(" "))
    if is_drain and title.startswith(("Remove ", "Replace ")):
        return f"Started to {marked[0].lower()}{marked[1:]}"
    return f"Tried “{marked}”" if _SECOND_CLAUSE.search(title) else _put_in_past(marked)


def _word_settings(cluster: Cluster, row: Edit, events: QuerySet[Event], title: str) -> Iterator[str]:
    change = describe_settings(events)
    is_scenario = events.filter(kind="ScenarioLoaded").exists()
    if change.action == CHANGE_PROFILES and not is_scenario and _has_states(cluster, row):
        yield from _word_scoring(cluster, row)
    if title:
        yield _word_title(title, (), is_drain=row.is_drain)
    elif row.is_drain:
        yield "Started a drain"
    elif change.action.startswith("Let "):
        yield f"Let {_quote(change.action.split()[1])} win the tie for {_quote(change.subject)}"
        yield f"Let {_quote(change.action.split()[1])} win a tie"
    else:
        change = describe_edit(cluster, row)
        action = _put_in_past(change.action).replace(" my ", " your ")
        if change.subject:
            yield f"{action} {_quote(change.subject) if is_scenario or change.subject.count('/') else change.subject}"
        yield action


def _word_scoring(cluster: Cluster, row: Edit) -> Iterator[str]:
    """Yield nothing unless the edit changed the strategy or a weight."""
    (old, old_strategies), (new, strategies) = (
        _read_scoring(cluster, seq) for seq in (row.first_seq - 1, row.last_seq)
    )
    if old.keys() != new.keys():
        return
    weights = [
        (capitalize(make_plain(describe_plugin(plugin))), old[name].get(plugin, 0), new[name].get(plugin, 0))
        for name in new
        for plugin in new[name] | old[name]
        if old[name].get(plugin, 0) != new[name].get(plugin, 0)
    ]
    if strategies != old_strategies:
        if len(strategies) == 1 and not weights:
            yield f"Set the scoring strategy to {make_plain(strategies[0])}"
    elif len(weights) == 1:
        plugin, was, now = weights[0]
        owner = f"{plugin}'" if plugin.endswith("s") else f"{plugin}'s"
        yield f"Set {owner} weight from {was:,} to {now:,}"
    elif weights:
        yield f"Set {join_words([f'{plugin} to ×{now:,}' for plugin, _, now in weights])}"
        yield f"Changed {len(weights)} weights"


def _read_scoring(cluster: Cluster, seq: int) -> tuple[dict[str, dict[str, int]], list[str]]:
    """Return each profile's weights, and the strategies. In 1.16 and 1.17, those are weights too."""
    with reveal_values(), store.reading(cluster.pk, seq) as state:
        weights = {
            profile.scheduler_name: {name: profile.weight(name) for name in profile.enabled("score")}
            for profile in state.profiles
        }
        return weights, [] if state.settings.behavior.is_classic else list_strategies(state.configuration)


def _choose_lead(writes: list[Event]) -> Event:
    """Prefer what is scheduled to what it needs, unless it only went with its namespace."""
    deletions = (row for row in writes if row.kind == "ObjectDeleted" and row.object_key.startswith("Namespace/"))
    scheduled = (row for row in writes if _is_on_board(parse_subject_key(row.object_key)[0]))
    contents = (row for row in writes if not row.object_key.startswith("Namespace/"))
    return next(deletions, None) or next(scheduled, None) or next(contents, writes[0])


def _is_on_board(kind: str) -> bool:
    return kind in ("Node", "Pod") or get_kind(kind).is_workload


def _list_subjects(keys: Iterable[ObjectKey]) -> list[str]:
    """Return ever shorter ways to name objects of one kind."""
    distinct = list(dict.fromkeys(keys))
    kind, names = distinct[0][0], [_quote(format_name(key)) for key in distinct[:2]]
    noun = kind.lower() if kind in ("Node", "Pod") else make_plain(api_kind(kind))
    if len(distinct) == 1 and _is_on_board(kind):
        return names
    if len(distinct) == 1:
        return [f"{'budget' if kind == 'PodDisruptionBudget' else noun} {names[0]}"]
    counted = count(len(distinct), noun, pluralize_kind(noun))
    return [join_words(names), counted] if len(distinct) == 2 and _is_on_board(kind) else [counted]


def _word_objects(main: MainChange, *, is_drain: bool) -> Iterator[str]:
    subjects, kind = _list_subjects(main.keys), main.keys[0][0]
    nodes = [("Node", "", name) for name in main.nodes if name]
    if main.verb == "Drain" or (is_drain and (nodes or kind == "Node")):
        yield from (f"{_PAST['Drain']} {subject}" for subject in _list_subjects(nodes or main.keys))
        return
    if main.verb == "Evict":
        yield from (f"Evicted {subject} from {_list_subjects(nodes)[-1]}" for subject in subjects if nodes)
        yield f"Evicted {subjects[-1]}"
        return
    others = set(main.others) - set(main.keys)
    rest = f", with {count(len(others), 'other change')}" if others else ""
    by_update = [list(list_update_wordings(kind, subjects[-1], update)) for update in main.updates]
    shared = [text for text in by_update[0] if all(text in own for own in by_update)] if by_update else []
    yield from (text + rest for text in shared or [f"{_PAST[main.verb]} {subject}" for subject in subjects])
