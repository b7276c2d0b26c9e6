"""The one list of differences between two runs, by workload and node. Words, colours and badges only render it."""

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from enum import IntEnum, auto
from typing import NamedTuple, cast
from weakref import WeakKeyDictionary

from scheduler.analysis.caveats import format_parts, format_shared
from scheduler.analysis.health import Health
from scheduler.analysis.lives.causes import describe_eviction
from scheduler.analysis.partial_gangs import discount_gangs
from scheduler.analysis.stuck_pods import explain_stuck_pods, list_stuck_deletions
from scheduler.analysis.workloads import WorkloadSummary, find_top_owner, list_short_workloads, summarize_workloads
from scheduler.engine.formatting import join_sentences
from scheduler.engine.objects import Node, ObjectKey
from scheduler.engine.objects.pods import is_active
from scheduler.engine.simulation.fork import fork
from scheduler.engine.state.node_conditions import measure_toleration
from scheduler.what_if.fit_errors import describe_cause, explain_fit_errors
from scheduler.what_if.forecast.differences import Differences, Effect, Fate
from scheduler.what_if.forecast.lives import PlayedRun, PodLife
from scheduler.what_if.forecast.node_ends import NodeEnd, compare_nodes, find_redrawn_owners
from scheduler.what_if.forecast.pairs import RunPair
from scheduler.what_if.result import FAILING, WorkloadResult, merge_by_owner


class Rank(IntEnum):
    """The worst that happens to a workload, the worst first."""

    BLOCKED = auto()
    REFUSED = auto()  # it lacks pods that do not wait for a node
    LOST = auto()  # fewer of its pods are ready
    PREEMPTED = auto()
    PENDING = auto()
    INTERRUPTED = auto()  # it has no ready pod for a while
    MOVED = auto()
    PLACED = auto()
    CHANGED = auto()
    DELETED = auto()  # by the edit itself
    INCIDENTAL = auto()  # by chance, or as a DaemonSet follows the nodes


_RANKS = {
    Fate.UNREADY: Rank.LOST,
    Fate.PREEMPTED: Rank.PREEMPTED,
    Fate.UNPLACED: Rank.PENDING,
    Fate.PENDING: Rank.PENDING,
    Fate.EVICTED: Rank.MOVED,
    Fate.REPLACED: Rank.MOVED,
    Fate.PLACED: Rank.PLACED,
}


class Preemption(NamedTuple):
    victim: PodLife
    preemptor: PodLife | None  # None if the run does not show it


@dataclass
class Row:
    """A top-level owner at the ends of the runs `without` the edit and with it. `moves` counts pods by node.

    It `is_unseen` if it fails only in a real cluster. `reason` and `explanation` are sentences.
    """

    owner: ObjectKey
    without: WorkloadSummary | None
    edited: WorkloadSummary | None
    moves: list[tuple[str, int]]
    rank: Rank = Rank.INCIDENTAL
    effects: list[Effect] = field(default_factory=list)
    preemptions: list[Preemption] = field(default_factory=list)
    reason: str = ""
    explanation: str = ""
    is_harmed: bool = False
    is_unseen: bool = False
    is_interrupted: bool = False
    has_failed: bool = False

    @property
    def ready_without(self) -> str:
        return self.without.figure if self.without else ""

    @property
    def ready_with(self) -> str:
        return self.edited.figure if self.edited else ""

    @property
    def pending(self) -> int:
        return len(self.edited.pending) if self.edited else 0

    @property
    def is_short(self) -> bool:
        return self.owner[0] != "Pod" and self.edited is not None and self.edited.health.is_short


@dataclass
class Table:
    """`ends` has the nodes that differ. `short` counts all workloads that end short of pods, whatever the cause."""

    rows: list[Row]
    ends: dict[str, NodeEnd]
    short: int
    stuck: str = ""  # a clause about the deleted pods that stay Terminating


_tables: WeakKeyDictionary[RunPair, Table] = WeakKeyDictionary()


def get_table(pair: RunPair) -> Table:
    """Return a forecast's differences. Do not modify them."""
    if pair not in _tables:
        _tables[pair] = _build_forecast_table(pair)
    return _tables[pair]


def select_effects(pair: RunPair) -> list[Effect]:
    """Return the effects to report. Without keyed draws, only counts are more than chance."""
    if not pair.has_outcome:
        return []
    return [effect for effect in pair.differences.effects if pair.has_keyed_draws or effect.fate < Fate.ELSEWHERE]


def _build_forecast_table(pair: RunPair) -> Table:
    builder = TableBuilder(pair.without, pair.edited)
    for row in builder.rows.values() if not pair.has_keyed_draws else ():
        if row.moves and not sum(pods for _, pods in row.moves):
            row.reason = "This may be chance: each edit redraws the ties."
    builder.add_effects(select_effects(pair), pair.differences, pair.assessment.edited)
    for owner in find_redrawn_owners(pair) & builder.rows.keys():
        builder.rows[owner].reason = "A tie is drawn differently."
    for workload in merge_by_owner(pair.result.workloads):
        builder.add_verdict(workload)
        if workload.status in FAILING and workload.is_short:
            row = builder.rows[workload.key]
            row.is_unseen = row.edited is not None and row.edited.health is Health.WHOLE
    for blocker in reversed(pair.result.blockers):
        if blocker.key[0] != "Node":
            row = builder.get_row(find_top_owner(pair.edited.after, blocker.key))
            row.rank, row.reason = Rank.BLOCKED, blocker.cause
    return builder.finish()


class TableBuilder:
    """It begins with the workloads that end on other nodes or with other counts."""

    def __init__(self, without: PlayedRun, edited: PlayedRun) -> None:
        old, self._state = fork(without.after), fork(edited.after)  # requests share the runs
        self._lives, self._old_state = edited.lives, without.after
        self._failed = edited.lives.failed - without.lives.failed
        self._old = discount_gangs(old, summarize_workloads(old))
        self._new = discount_gangs(self._state, summarize_workloads(self._state))
        self._ends = compare_nodes(old, self._state)
        self._stuck = list_stuck_deletions(old, self._state)
        self.rows: dict[ObjectKey, Row] = {}
        for name, end in sorted(self._ends.items()):
            for sign, counts in ((-1, end.lost), (1, end.gained)):
                for owner, pods in counts.items():
                    self.get_row(owner).moves.append((name, sign * pods))
        for owner in self._old | self._new:
            was, now = self._old.get(owner), self._new.get(owner)
            if was is not now and _count_pods(was) != _count_pods(now):
                self.get_row(owner)

    def get_row(self, owner: ObjectKey) -> Row:
        if owner not in self.rows:
            self.rows[owner] = Row(owner, self._old.get(owner), self._new.get(owner), [])
        return self.rows[owner]

    def add_effects(self, effects: Sequence[Effect], differences: Differences, edited: Iterable[ObjectKey]) -> None:
        """`effects` are sorted. `edited` are the objects that the user wrote."""
        disrupted = defaultdict[tuple[ObjectKey, str | None], list[PodLife]](list)
        for life in differences.own_lives:
            disrupted[life.owner, life.cause].append(life)
        written = set(edited)
        for effect in effects:
            row = self.get_row(effect.owner)
            row.effects.append(effect)
            if row.effects[1:]:
                continue
            row.rank, row.reason = _RANKS.get(effect.fate, Rank.CHANGED), ""
            if effect.fate is Fate.DELETED and row.edited is None and row.owner in written:
                row.rank = Rank.DELETED
            self._explain_disruption(row, disrupted)

    def _explain_disruption(self, row: Row, disrupted: Mapping[tuple[ObjectKey, str | None], list[PodLife]]) -> None:
        if row.rank is Rank.PREEMPTED:
            for victim in disrupted[row.owner, "preempted"]:
                assert victim.deletion is not None
                row.preemptions.append(Preemption(victim, next(reversed(self._lives.track(victim.deletion.by)), None)))
                row.reason = "Preempted."
        for life in disrupted[row.owner, "evicted"][:1] if row.rank is Rank.MOVED else ():
            assert life.deletion is not None
            node = cast(Node | None, self._state.cluster.get("Node", "", life.node))
            row.reason = "Evicted."
            if node and (node.spec.unschedulable or measure_toleration(life.pod, node.taints) is not None):
                row.reason = f"{describe_eviction(life.pod, node, life.deletion.at_us, has_waited=True)}."

    def add_verdict(self, workload: WorkloadResult) -> None:
        """Call this after `add_effects`."""
        if workload.status in FAILING or workload.is_harmed:
            row = self.get_row(workload.key)
            row.is_harmed, row.rank = True, _rank_harm(row)
            is_preempted = row.preemptions and row.edited
            row.reason = join_sentences(row.reason if is_preempted else "", describe_cause(workload))
            row.explanation = explain_fit_errors(workload.explanation) if workload.reason else ""
        elif workload.down_seconds is not None and len(workload.controllers) <= 1:
            row = self.get_row(workload.key)
            row.rank, row.is_interrupted = min(row.rank, Rank.INTERRUPTED), True
            row.reason = join_sentences(row.reason, "It has no ready pod for a while.")
        if workload.status == "unknown":
            self.get_row(workload.key).reason = format_parts(workload.list_cause_parts(), format_shared)

    def finish(self) -> Table:
        for owner in self._failed:
            if owner in self.rows or (owner[0] == "Job" and find_top_owner(self._state, owner) == owner):
                row = self.get_row(owner)
                row.rank, row.is_harmed, row.has_failed = min(row.rank, Rank.LOST), True, True
        rows = sorted((row for row in self.rows.values() if not self._only_changes_owner(row)), key=_order_row)
        short = len(list_short_workloads(self._new.values())) if any(row.is_harmed for row in rows) else 0
        stuck = explain_stuck_pods(self._state, self._stuck) if self._stuck else ""
        return Table(rows, self._ends, short, stuck)

    def _only_changes_owner(self, row: Row) -> bool:
        """Return whether one run lacks the owner, but has all its pods in place, as after `--cascade=orphan`."""
        summary, other = (row.without, self._state) if row.without else (row.edited, self._old_state)
        if (row.without and row.edited) or summary is None or not summary.pods:
            return False
        twins = ((pod, other.pod(pod.key)) for pod in summary.pods)
        return all(twin and is_active(twin) and (twin.uid, twin.spec) == (pod.uid, pod.spec) for pod, twin in twins)


def _count_pods(summary: WorkloadSummary | None) -> tuple[int, int, int]:
    """Return the ready and the desired pods, and those without a working node."""
    return (summary.ready, summary.desired, len(summary.pods) - summary.scheduled) if summary else (0, 0, 0)


def _rank_harm(row: Row) -> Rank:
    if row.rank in (Rank.PREEMPTED, Rank.PENDING):
        return row.rank
    if row.edited is None or (row.without and row.edited.ready < row.without.ready):
        return Rank.LOST
    return Rank.PENDING if row.pending else Rank.REFUSED


def _order_row(row: Row) -> tuple[object, ...]:
    """Within a rank, the harmed workload with the smallest ready share comes first, and then the most notable fate."""
    ready, desired, _ = _count_pods(row.edited)
    share = ready / max(desired, 1) if row.is_harmed else 0
    fates = [(effect.fate, -effect.pods) for effect in row.effects[:1]]
    return row.rank, not row.is_harmed, share, not row.is_short, fates, row.owner[1:], row.owner
