"""The column beside a small cluster's rows: a Pending pod's verdicts, an edit's difference, or what is left."""

from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from dashboard.cycles.rows.bars import describe_amount
from dashboard.cycles.rows.verdicts import has_verdicts, judge_node
from scheduler.analysis.node_bricks import PictureNode
from scheduler.compat.forecast_ends import compare_node_ends
from scheduler.engine.explain.unknown import uses_described
from scheduler.engine.formatting import count, format_free, strip_markup
from scheduler.engine.objects.nodes import is_down
from scheduler.engine.queue.entry import UNSCHEDULABLE
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.values.requests import CPU, MEMORY
from scheduler.reports.picture.wording import STATE_WORDS
from scheduler.reports.short_names import shorten_names
from scheduler.selectors.attempts import preview_attempt
from scheduler.what_if.forecast.node_ends import NodeEnd, find_redrawn_owners
from scheduler.what_if.forecast.pairs import RunPair
from scheduler.what_if.forecast.wording import list_affected_owners

_MAX_NAMED = 3  # workloads; more do not fit in two lines


class Notes(NamedTuple):
    heading: str = ""
    by_node: Mapping[str, str] = {}


def describe_room(nodes: Sequence[PictureNode]) -> Notes:
    by_node = {}
    for node in nodes:
        if node.state not in STATE_WORDS:
            memory = format_free(MEMORY, max(node.memory.free, 0))
            by_node[node.name] = f"{describe_amount(CPU, max(node.cpu.free, 0))}, {memory} free"
    return Notes(by_node=by_node)


def judge_pending_pod(state: Simulation) -> Notes:
    """Return the verdicts on the newest Unschedulable pod, or else the newest queued one, if it fits on no node."""
    waiting = [queued for queued in state.queue if queued.entry.initial_attempt_us is not None]
    if not waiting:
        return Notes()
    newest = max(waiting, key=lambda pod: (pod.place == UNSCHEDULABLE, pod.entry.initial_attempt_us, pod.key))
    attempt = preview_attempt(state, newest.key)
    if attempt is None or not has_verdicts(attempt):
        return Notes()
    if len(attempt.cycle.feasible) or uses_described(attempt.cycle):
        return Notes()
    rows = attempt.cycle.snapshot.row_of
    verdicts = {name: judge_node(attempt, row, is_feasible=False)["text"] for name, row in rows.items()}
    name = newest.pod.name
    return Notes(f"why {shorten_names([name])[name]} does not fit", verdicts)


def compare_runs(pair: RunPair) -> Notes:
    """Say how each node's pods at the end differ from those of the run without the edit."""
    chance = ChanceJudge(pair)
    by_node = {}
    for name, end in compare_node_ends(pair).items():
        if difference := strip_markup(describe_difference(end)):
            doubt = chance.describe(end)
            by_node[name] = f"{difference} ({doubt})" if doubt else difference
    return Notes("what the edit changes", by_node) if by_node else Notes()


class ChanceJudge:
    """Tells the differences that come from another draw of a tie."""

    def __init__(self, pair: RunPair) -> None:
        self._redrawn = find_redrawn_owners(pair)
        self._affected = set(list_affected_owners(pair))
        self._has_keyed_draws = pair.has_keyed_draws

    def describe(self, end: NodeEnd) -> str:
        owners = {*end.lost, *end.gained}
        if not owners or end.without is None or end.edited is None:
            return ""
        if owners <= self._redrawn:
            return "by chance"
        return "" if self._has_keyed_draws or owners <= self._affected else "may be chance"


def describe_difference(end: NodeEnd) -> str:
    """Return a text such as "+2 `web`, −`report`", or "" if both runs leave the node the same."""
    if end.without and end.without.pods and _is_lost(end):
        return f"{count(len(end.without.pods), 'pod')} lost"
    return ", ".join(_list_differences(end))


def _is_lost(end: NodeEnd) -> bool:
    old, new = (info.node if info else None for info in (end.without, end.edited))
    return old is not None and new is not None and is_down(new) and not is_down(old)


def _list_differences(end: NodeEnd) -> Iterator[str]:
    changed = end.lost & end.gained
    for sign, counts in (("+", end.gained - changed), ("−", end.lost - changed)):
        if len(counts) > _MAX_NAMED:
            yield f"{sign}{count(counts.total(), 'pod')}"
            continue
        for (kind, _, name), number in sorted(counts.items()):
            yield f"{sign}`{name}`" if kind == "Pod" else f"{sign}{number} `{name}`"
    for (_, _, name), number in sorted(changed.items()):
        yield f"{count(number, 'pod')} of `{name}` changed"
    if end.differs and not (end.lost or end.gained):
        yield "no pods"
