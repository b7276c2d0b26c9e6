"""Schedules running replicas again in their original order, without the nodes and pods that came after each.

Each pod returns to its real node whatever its attempt selects, so that one difference does not cause others.
"""

from collections import Counter, defaultdict
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from functools import partial

import numpy as np
from msgspec import structs

from scheduler.analysis.evidence import find_start_us, get_created_us
from scheduler.analysis.placement.absences import Absence, list_absences
from scheduler.analysis.placement.advantages import describe_advantage
from scheduler.analysis.placement.turns import Ranking, Turn
from scheduler.analysis.preview import unbind_pod
from scheduler.analysis.reported import ReportIndex
from scheduler.engine.cycle.schedule_one import Cycle
from scheduler.engine.errors import Refused
from scheduler.engine.explain.current_node import list_unmet_preferences
from scheduler.engine.explain.pending.constraints import describe_groups, group_nodes, list_constraints
from scheduler.engine.objects import Node, Pod, Taint
from scheduler.engine.objects.base import get_key
from scheduler.engine.objects.pods import is_node_bound
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.objects import list_nodes
from scheduler.engine.values.draw import draw

MAX_REPLAYED = 200
_MAX_LATER_PODS, _MAX_ORDERS, _UNMIXED_ORDERS = 5_000, 24, 8


@dataclass
class Replay:
    """The turns of the newest `MAX_REPLAYED` replicas, oldest first.

    `feasible` has the nodes that passed the filters in any turn, and `joined_after` the number of turns that each
    newer node missed. `rejections` says, for the first turn of each outcome, why nodes were rejected. `preferences`
    are the unmet ones of the first pod that has any, by its name. `keeps_later_pods` if there were too many to remove.

    `passed_over` has the nodes that beat a pod's own without image scores, by the pod's key. `absences` are those that
    the replay includes. `advantages` says what each plugin reacted to when it first decided for a node, and
    `rival_advantage` what favored the winner of the first turn that differs.
    """

    turns: list[Turn] = field(default_factory=list)
    feasible: set[str] = field(default_factory=set)
    joined_after: dict[str, int] = field(default_factory=dict)
    rejections: dict[str, str] = field(default_factory=dict)
    preferences: dict[str, list[str]] = field(default_factory=dict)
    keeps_later_pods: bool = False
    passed_over: dict[str, list[str]] = field(default_factory=dict)
    absences: Sequence[Absence] = ()
    advantages: dict[tuple[str, str], str] = field(default_factory=dict)
    rival_advantage: str = ""

    @property
    def differing(self) -> list[Turn]:
        return [turn for turn in self.turns if not turn.is_reproduced]


def replay_replicas(state: Simulation, pods: Sequence[Pod]) -> Replay:
    """Replay pods whose nodes are in the input. Raises Refused or PluginError if an attempt fails.

    Timestamps have whole seconds, so several orders within a second are tried, and the closest replay is returned.
    The periods in which nodes took no pods are included if that brings it closer.
    """
    history = _History(state, pods)
    plain = _find_closest(state, history, [])
    absences = list(_select_absences(state, plain))
    if not absences:
        return plain
    informed = _find_closest(state, history, absences)
    return min(plain, informed, key=lambda replay: (len(replay.differing), len(replay.passed_over)))


def _select_absences(state: Simulation, replay: Replay) -> Iterator[Absence]:
    """Yield the absences in which a replica went to a worse node than the absent one."""
    losers: defaultdict[str, list[Pod]] = defaultdict(list)
    for key, names in replay.passed_over.items():
        for name in names:
            losers[name].append(state.pods[key])
    if not losers:
        return
    reports = ReportIndex(state)
    for node in (node for node in list_nodes(state) if node.name in losers):
        starts = [find_start_us(turn.pod) or 0 for turn in replay.turns if turn.pod.node_name == node.name]
        for absence in list_absences(state, reports, node):
            if any(map(absence.covers, losers[node.name])):
                # If its share of the replicas was replaced meanwhile, the older ones were placed as if it were taken.
                replaced = sum(absence.covers(turn.pod) for turn in replay.turns)
                was_emptied = all(start_us >= absence.until_us for start_us in starts)
                was_drained = was_emptied and replaced >= len(replay.turns) // max(len(replay.feasible), 1)
                yield replace(absence, from_us=0) if was_drained else absence


def _find_closest(state: Simulation, history: "_History", absences: Sequence[Absence]) -> Replay:
    replays = []
    for order in history.list_orders():
        replays.append(_Player(state, history.replicas, absences).play(order))
        if not replays[-1].differing:
            break
    closest = min(replays, key=lambda replay: len(replay.differing))
    closest.keeps_later_pods = history.keeps_later_pods
    return closest


class _History:
    """The replicas, and the nodes and other pods that arrived since the first of them."""

    def __init__(self, state: Simulation, pods: Sequence[Pod]) -> None:
        self._times = {key: find_start_us(info.pod) or 0 for key, info in state.cluster.pods.items()}
        self._positions = {key: position for position, key in enumerate(self._times)}
        newest = sorted(pods, key=lambda pod: (self._times[pod.key], self._positions[pod.key]))[-MAX_REPLAYED:]
        self.replicas = {pod.key: pod for pod in newest}
        self._is_simulated = state.last_cycle > 0
        self._nodes: list[tuple[int, Node]] = []
        self._others: list[Pod] = []
        self.keeps_later_pods = False
        if first_us := self._times[newest[0].key]:
            self._find_arrivals(state, first_us, {pod.key for pod in pods})

    def _find_arrivals(self, state: Simulation, first_us: int, own: set[str]) -> None:
        for node in list_nodes(state):  # one that has registered again is younger than its pods
            starts = filter(None, (self._times[info.key] for info in state.cluster.pods_on(node.name)))
            joined_us = min([get_created_us(node) or 0, *starts])
            if joined_us > first_us:
                self._nodes.append((joined_us, node))
        later = (state.pods[key] for key, at_us in self._times.items() if at_us >= first_us and key not in own)
        others = [pod for pod in later if not is_node_bound(pod)]  # those usually had a predecessor on their node
        self.keeps_later_pods = len(others) > _MAX_LATER_PODS
        self._others = [] if self.keeps_later_pods else others

    def list_orders(self) -> Iterator[list[list[Pod | Node]]]:
        """Yield distinct orders of arrival, fewer for more objects. The replicas of a batch may still swap places."""
        size = len(self.replicas) + (len(self._others) + len(self._nodes)) // 20
        ranks: list[Callable[[Pod], tuple[int, int]]] = [
            partial(self._rank_pod, number) for number in range(_MAX_ORDERS)
        ]
        if self._is_simulated:  # its pods are stored in the order of their bindings
            ranks.insert(0, lambda pod: (self._positions[pod.key], 0))
        seen = []
        for rank in ranks[: max(3 * MAX_REPLAYED // size, 2)]:
            batches: defaultdict[tuple[int, int], list[Pod | Node]] = defaultdict(list)
            for joined_us, node in self._nodes:
                batches[joined_us, -1].append(node)
            for pod in sorted([*self._others, *self.replicas.values()], key=rank):
                batches[self._times[pod.key], rank(pod)[0]].append(pod)
            order = [batches[moment] for moment in sorted(batches)]
            if order not in seen:
                seen.append(order)
                yield order

    def _rank_pod(self, number: int, pod: Pod) -> tuple[int, int]:
        """Return a pod's batch within its second, and its place there. Other pods come first, last or in between."""
        shuffled = draw(number, self._positions[pod.key], 0, 2**30) if number else 0
        if number >= _UNMIXED_ORDERS:
            return shuffled % 4, shuffled
        return (1, shuffled) if pod.key in self.replicas else (2 * (number % 2), 0)


class _Player:
    def __init__(self, state: Simulation, replicas: dict[str, Pod], absences: Sequence[Absence]) -> None:
        self._state, self._cluster, self._replicas = state, state.cluster.fork(), replicas
        self._replay = Replay(absences=absences)

    def play(self, order: list[list[Pod | Node]]) -> Replay:
        for batch in order:
            for arrival in batch:
                self._cluster.delete(*get_key(type(arrival).__name__, arrival))
        for batch in order:
            waiting = []
            for arrival in batch:
                if isinstance(arrival, Node):
                    self._cluster.add("Node", arrival)
                    self._replay.joined_after[arrival.name] = len(self._replay.turns)
                elif arrival.key in self._replicas:
                    waiting.append(arrival)
                else:
                    self._cluster.add_pod(arrival)
            while waiting:
                placed = self._play_turn(waiting)
                waiting = [pod for pod in waiting if pod is not placed]
                self._cluster.add_pod(placed)
        return self._replay

    def _play_turn(self, waiting: list[Pod]) -> Pod:
        """Record the turn of a waiting pod, if possible of one whose node is the best now, and return that pod."""
        cycle = self._run_cycle(waiting[0])
        layers, remaining = Ranking(cycle).list_best_nodes(), Counter(pod.node_name for pod in waiting)
        feasible = {cycle.snapshot.names[row] for row in cycle.feasible.tolist()}
        preferred = next((nodes for nodes in (*layers, feasible) if not nodes.isdisjoint(remaining)), set(remaining))
        pod = next(pod for pod in waiting if pod.node_name in preferred)
        if pod is not waiting[0]:
            cycle = self._run_cycle(pod)
        self._replay.feasible |= feasible
        self._record_turn(cycle, pod)
        return pod

    def _taint_absent_nodes(self, pod: Pod) -> None:
        taints: defaultdict[str, list[Taint]] = defaultdict(list)
        for absence in self._replay.absences:
            taints[absence.node] += [absence.taint] if absence.covers(pod) else []
        for name, added in taints.items():
            today, node = (cluster.get("Node", "", name) for cluster in (self._state.cluster, self._cluster))
            if isinstance(today, Node) and isinstance(node, Node) and node.taints != today.taints + added:
                spec = structs.replace(node.spec, taints=today.taints + added)
                self._cluster.update("Node", structs.replace(node, spec=spec))

    def _run_cycle(self, pod: Pod) -> Cycle:
        self._taint_absent_nodes(pod)
        cycle = Cycle(self._cluster.snapshot(), self._state.get_profile(pod), unbind_pod(pod), percentage=100)
        cycle.checks_gang = False
        cycle.run()
        if cycle.error:
            raise Refused(cycle.error)
        return cycle

    def _record_turn(self, cycle: Cycle, pod: Pod) -> None:
        replay, ranking, node = self._replay, Ranking(cycle), pod.node_name
        turn, row = ranking.judge_pod(pod), cycle.snapshot.row_of[node]
        if turn.outcome == "outscored" and not replay.differing:
            plugin = ranking.find_largest_gain(turn.rival, node)
            replay.rival_advantage = describe_advantage(cycle, plugin, turn.rival, node)
        replay.turns.append(turn)
        if better := ranking.list_better_nodes(node):
            replay.passed_over[pod.key] = better
        for plugin in filter(None, (turn.plugin, *turn.outweighed.values())):
            if (plugin, node) not in replay.advantages:
                replay.advantages[plugin, node] = describe_advantage(
                    cycle, plugin, node, ranking.find_loser(node, plugin)
                )
        if turn.outcome not in replay.rejections:
            is_own = np.arange(len(cycle.snapshot)) == row
            groups = group_nodes(list_constraints(cycle), is_own if turn.outcome == "rejected" else ~is_own)
            replay.rejections[turn.outcome] = describe_groups(cycle, groups)
        if turn.is_reproduced and not replay.preferences and list_unmet_preferences(cycle, (), row):
            replay.preferences[turn.pod.name] = list_unmet_preferences(cycle, list_constraints(cycle), row)
