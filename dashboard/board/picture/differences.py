"""A forecast's table of differences as the list beside the picture. It has each row once."""

from collections import Counter, defaultdict
from collections.abc import Sequence

from scheduler.engine.clock import SECOND_US
from scheduler.engine.formatting import age, count, format_name, join_sentences, list_some, strip_markup
from scheduler.engine.objects import api_kind
from scheduler.reports.harmed_workloads import HarmRow, arrange_groups, build_column, group_workloads
from scheduler.reports.picture.fragments import render_line
from scheduler.reports.tables import Name
from scheduler.what_if.forecast.pairs import RunPair
from scheduler.what_if.forecast.table import Rank, Row, get_table
from scheduler.what_if.result import merge_by_owner

_PREDICATES = {
    Rank.BLOCKED: "would block the edit",
    Rank.REFUSED: "would lack pods",
    Rank.LOST: "would have fewer ready pods",
    Rank.PREEMPTED: "would have pods preempted",
    Rank.PENDING: "would have pods without a node",
    Rank.INTERRUPTED: "would go down for a while",
    Rank.MOVED: "would have pods evicted or replaced",
    Rank.PLACED: "would have pods placed",
    Rank.DELETED: "would be gone",
}


def render_differences(pair: RunPair) -> str:
    """Harmed workloads are grouped by cause, as they are during the run, and the others by rank."""
    rows = get_table(pair).rows
    if not rows:
        return ""
    harmed = {row.owner for row in rows if row.is_harmed and row.rank is not Rank.BLOCKED}
    verdicts = [workload for workload in pair.result.workloads if workload.key in harmed]
    groups = [group for group in group_workloads(verdicts) if group.is_harmed]
    columns = arrange_groups(groups, "forecast")
    grouped = {member.key for group in groups for member in group.members}
    downtimes = {workload.key: workload.down_seconds for workload in merge_by_owner(pair.result.workloads)}
    names = Counter(row.owner[1:] for row in rows)
    for predicate, members in _group_by_rank([row for row in rows if row.owner not in grouped]).items():
        place = 0 if members[0].rank is Rank.BLOCKED else len(columns)
        subject = f"{len(members):,}" if place else count(len(members), "workload")
        entries = [_build_entry(row, downtimes.get(row.owner), shares_name=names[row.owner[1:]] > 1) for row in members]
        is_harmed = members[0].rank <= Rank.PENDING
        columns.insert(place, build_column(f"{subject} {predicate}", _find_shared_reason(members), is_harmed, entries))
    return render_line(
        "board/picture/_harmed.html", {"columns": columns}
    ).strip()  # a plain str, which msgspec can encode


def _group_by_rank(rows: Sequence[Row]) -> dict[str, list[Row]]:
    groups = defaultdict(list)
    for row in rows:
        groups[_PREDICATES.get(row.rank, "would change")].append(row)
    return groups


def _find_shared_reason(rows: Sequence[Row]) -> str:
    reason, *others = {row.reason for row in rows}
    return "" if others else strip_markup(reason)


def _build_entry(row: Row, down_seconds: int | None, *, shares_name: bool) -> HarmRow:
    moves = [f"{_format_change(pods)} on {node}" for node, pods in row.moves]
    details = join_sentences(strip_markup(row.reason), f"{list_some(moves)}." if moves else "")
    figure = f"down {age(down_seconds * SECOND_US)}" if row.rank is Rank.INTERRUPTED and down_seconds else _sum_up(row)
    kind = api_kind(row.owner[0]) if shares_name else ""
    name = Name(format_name(row.owner), row.owner)
    return HarmRow(name, row.owner, kind, details, figure=figure, is_short=row.is_short)


def _sum_up(row: Row) -> str:
    """Return the pods that leave and arrive, such as "−2 +2", unless the ready replicas say more."""
    if row.is_short or not row.moves:
        return row.ready_with
    lost = sum(pods for _, pods in row.moves if pods < 0)
    gained = sum(pods for _, pods in row.moves if pods > 0)
    return " ".join(_format_change(pods) for pods in (lost, gained) if pods)


def _format_change(pods: int) -> str:
    return f"{pods:+,}".replace("-", "−")
