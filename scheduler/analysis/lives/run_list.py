"""Folds the facts of a run into its list. Each edit begins a chapter, in which facts that are alike share an entry."""

from bisect import bisect_right
from collections.abc import Iterable, Sequence
from enum import IntEnum, auto
from operator import attrgetter
from typing import NamedTuple

from scheduler.analysis.lives.facts import Fact, Facts, Kind
from scheduler.analysis.lives.fold import Lives
from scheduler.engine.clock import SECOND_US
from scheduler.engine.events import Event
from scheduler.engine.state.state import SimulationState

_CommandParts = tuple[tuple[int, int], ...]
"""The first and the last event of each edit of a command."""
_MAX_ENTRIES = 14  # about as many as fit on a laptop's screen; a longer chapter gets the next `_Grouping`
NOTABLE_PAUSE_US = 25 * SECOND_US  # a backoff is shorter, and the usual grace period longer
_PERIOD_US = 300 * SECOND_US  # the chapters of a mirror, which has no edits
_RECENT = 4  # facts of a tally; enough to see a backoff double
_DEPARTURES = frozenset({Kind.EVICTED, Kind.DELETED, Kind.COMPLETED})  # bare pods that leave share an entry
_TOLD_BY_EDIT = frozenset({Kind.DELETED, Kind.NODE_ADDED, Kind.NODE_DELETED, Kind.SPLIT, Kind.UPDATED})


class _Grouping(IntEnum):
    """What the facts of an entry have in common, besides their kind."""

    PAUSE_AND_WORKLOAD = auto()  # no notable pause lies between them
    WORKLOAD = auto()
    NOTHING = auto()


class Tally(NamedTuple):
    """What an entry's facts come to. The other numbers count distinct values."""

    recent: tuple[Fact, ...]
    facts: int
    subjects: int
    owners: int
    nodes: int
    variants: int
    victims: int  # all that were preempted
    first_us: int  # the time of the first fact


class Entry:
    """Facts of one kind in one chapter. It only grows, and has a tally for each of its lengths."""

    __slots__ = ("_first_us", "_nodes", "_owners", "_subjects", "_variants", "_victims", "pause_us", "seqs", "tallies")

    def __init__(self, first: Fact, pause_us: int = 0) -> None:
        self.pause_us = pause_us  # since the fact before its first
        self._first_us = first.at_us
        self.seqs: list[int] = []
        self.tallies: list[Tally] = []
        self._subjects, self._owners, self._victims = set[object](), set[object](), set[object]()
        self._nodes, self._variants = set[str](), set[str]()
        self.add(first)

    def add(self, fact: Fact) -> None:
        self._subjects |= {fact.subject}
        self._owners |= {fact.owner}
        self._nodes |= {fact.node}
        self._variants |= {fact.variant}
        if fact.kind is Kind.PREEMPTS:
            self._victims.update(fact.detail)  # a later preemptor can choose a victim that is still terminating
        recent = self.tallies[-1].recent[1 - _RECENT :] if self.seqs else ()
        self.seqs.append(fact.seq)
        sizes = map(len, (self.seqs, self._subjects, self._owners, self._nodes, self._variants, self._victims))
        self.tallies.append(Tally._make(((*recent, fact), *sizes, self._first_us)))


class _Chapter(NamedTuple):
    seq: int
    first_entry: int


class RunList:
    """The lives, the facts and the entries of a run. Call `group` to bring the entries up to date."""

    def __init__(self, state: SimulationState) -> None:
        self.lives = Lives(state)
        self.facts = Facts(self.lives, state)
        self._start_us = self.lives.now_us
        self._commands: Sequence[_CommandParts] = ()
        self._clear()

    def _clear(self) -> None:
        self.entries: list[Entry] = []
        self.grouped_seq = self.lives.first_seq
        self._chapters = [_Chapter(0, 0)]
        self._open: dict[tuple[object, ...], Entry] = {}  # the entries of the last chapter, without its heading
        self._unmerged: list[tuple[Fact, int]] = []  # its facts and their pauses, while it tells workloads apart
        self._grouping, self._pauses = _Grouping.PAUSE_AND_WORKLOAD, 0
        self._last_us, self._period = self._start_us, -1
        self._fact_count = self._command_count = 0

    def extend(self, events: Iterable[Event]) -> None:
        for event in events:
            self.lives.observe(event)
            self.facts.observe(event)

    def group(self, commands: Sequence[_CommandParts], *, has_periods: bool = False) -> None:
        """Put the new facts into entries. A later write can turn an inert command into one of the `commands`."""
        commands = [parts for parts in commands if parts[0][0] > self.lives.first_seq]
        if commands != self._commands and self._clip(commands) != self._clip(self._commands):
            self._clear()
        self._commands = commands
        for fact in self.facts.listed[self._fact_count :]:
            self._add_commands(fact.seq)
            if has_periods and fact.at_us // _PERIOD_US != self._period:
                self._period = fact.at_us // _PERIOD_US
                self._begin_chapter(Fact(fact.seq, fact.at_us, Kind.PERIOD))
            if fact.kind is Kind.CARRIED_EDIT:
                self._begin_chapter(fact)
            elif fact.kind not in _TOLD_BY_EDIT or not self._is_in_edit(fact.seq):
                self._add_fact(fact, fact.at_us - self._last_us)
                self._last_us = fact.at_us
        self._add_commands(self.lives.seq)
        self._fact_count, self.grouped_seq = len(self.facts.listed), self.lives.seq

    def find_current(self, seq: int) -> tuple[int, int]:
        """Return the places of the first entry of an event's chapter, and of the one with the latest fact, or -1."""
        place = bisect_right(self._chapters, seq, key=attrgetter("seq"))
        first = self._chapters[place - 1].first_entry
        end = self._chapters[place].first_entry if place < len(self._chapters) else len(self.entries)
        begun = [(entry.seqs, index) for index, entry in enumerate(self.entries[first:end], first)]
        latest = [(seqs[bisect_right(seqs, seq) - 1], index) for seqs, index in begun if seqs[0] <= seq]
        return first, max(latest, default=(0, -1))[1]

    def find_parts(self, first_seq: int) -> list[int]:
        """Return the first event of each edit of the command that begins at an event."""
        place = bisect_right(self._commands, first_seq, key=lambda parts: parts[0][0])
        return [first for first, _ in self._commands[place - 1]]

    def _clip(self, commands: Sequence[_CommandParts]) -> list[list[tuple[int, int]]]:
        seq = self.grouped_seq
        begun = (parts for parts in commands if parts[0][0] <= seq)
        return [[(first, min(last, seq)) for first, last in parts if first <= seq] for parts in begun]

    def _is_in_edit(self, seq: int) -> bool:
        parts = self._commands[self._command_count - 1] if self._command_count else ()
        return any(first <= seq <= last for first, last in parts)

    def _add_commands(self, seq: int) -> None:
        while self._command_count < len(self._commands) and self._commands[self._command_count][0][0] <= seq:
            first = self._commands[self._command_count][0][0]
            self._begin_chapter(Fact(first, self.lives.clock.get(first), Kind.EDIT))
            self._command_count += 1

    def _begin_chapter(self, heading: Fact) -> None:
        self._chapters.append(_Chapter(heading.seq, len(self.entries)))
        self.entries.append(Entry(heading))
        self._open, self._unmerged, self._last_us = {}, [], heading.at_us
        self._grouping = _Grouping.PAUSE_AND_WORKLOAD

    def _add_fact(self, fact: Fact, pause_us: int) -> None:
        if self._grouping is _Grouping.PAUSE_AND_WORKLOAD and pause_us >= NOTABLE_PAUSE_US:
            self._pauses += 1
        is_shared = self._grouping is _Grouping.NOTHING or (fact.kind in _DEPARTURES and fact.owner[0] == "Pod")
        key = (self._pauses, fact.kind) if is_shared else (self._pauses, fact.kind, fact.owner, fact.variant)
        if key in self._open:
            self._open[key].add(fact)
        else:
            self._open[key] = Entry(fact, pause_us)
            self.entries.append(self._open[key])
        if self._grouping is _Grouping.NOTHING:
            return
        self._unmerged.append((fact, pause_us))
        if len(self._open) > _MAX_ENTRIES:
            del self.entries[-len(self._open) :]
            facts, self._unmerged, self._open = self._unmerged, [], {}
            self._grouping = _Grouping(self._grouping + 1)
            for earlier, earlier_pause_us in facts:
                self._add_fact(earlier, earlier_pause_us)
