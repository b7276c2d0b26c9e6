"""Folds the facts of a run into its list. Each edit begins a chapter, in which facts that are alike share an entry.

A workload's pods come and go in the list in the order of the log. Where one entry has both, it counts their turns.
"""

from bisect import bisect_right
from collections import Counter
from collections.abc import Iterable, Sequence
from enum import IntEnum, auto
from operator import attrgetter
from typing import NamedTuple

from scheduler.analysis.lives.facts import Fact, Facts, Kind
from scheduler.analysis.lives.fold import Lives
from scheduler.analysis.lives.records import Life
from scheduler.analysis.lives.turns import NODES, Turns, Way, read_move
from scheduler.engine.clock import SECOND_US
from scheduler.engine.events import Event
from scheduler.engine.objects import ObjectKey
from scheduler.engine.state.state import SimulationState

_Ordinals = tuple[int, ...] | range
CommandParts = tuple[tuple[int, int], ...]
"""The first and the last event of each edit of a command."""
_MAX_ENTRIES = 14  # about as many as fit on a laptop's screen; a longer chapter gets the next `_Grouping`
_MAX_MERGED_ENTRIES = 20  # of the last `_Grouping`; from then on, pods that take turns share one entry
_MAX_ORDINALS = 5  # that an entry has room to list
NOTABLE_PAUSE_US = 25 * SECOND_US  # a backoff is shorter, and the usual grace period longer
_PERIOD_US = 300 * SECOND_US  # the chapters of a mirror, which has no edits
_RECENT = 4  # facts of a tally; enough to see a backoff double
_DEPARTURES = frozenset({Kind.EVICTED, Kind.DELETED, Kind.COMPLETED})  # bare pods that leave share an entry
_TOLD_BY_EDIT = frozenset({Kind.DELETED, Kind.NODE_ADDED, Kind.NODE_DELETED, Kind.SPLIT, Kind.UPDATED})


class _Grouping(IntEnum):
    """What the facts of an entry have in common, besides their kind."""

    PAUSE_AND_WORKLOAD = auto()  # no notable pause lies between them, and no split of their workload
    WORKLOAD = auto()  # pods that come and go in turns share an entry, whatever their kind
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
    turns: Turns | None = None  # if it has both arrivals and departures
    ordinals: _Ordinals = ()  # of a StatefulSet's pods, in the order of their first facts, if few or steady


class RunListEntry:
    """Facts of one kind in one chapter, or those of `turns`. It only grows, and has a tally for each of its lengths."""

    __slots__ = ("_first_us", "_nodes", "_owners", "_subjects", "_variants", "_victims", "pause_us", "seqs", "tallies")

    def __init__(self, first: Fact, pause_us: int = 0, turns: Turns | None = None) -> None:
        self.pause_us = pause_us  # since the fact before its first
        self._first_us = first.at_us
        self.seqs: list[int] = []
        self.tallies: list[Tally] = []
        self._subjects, self._owners, self._victims = set[object](), set[object](), set[object]()
        self._nodes, self._variants = set[str](), set[str]()
        self._add(first, (), turns, ())

    def add(self, fact: Fact) -> None:
        last = self.tallies[-1]
        self._add(fact, last.recent[1 - _RECENT :], last.turns, last.ordinals)

    def _add(self, fact: Fact, recent: tuple[Fact, ...], turns: Turns | None, ordinals: _Ordinals) -> None:
        if fact.owner[0].endswith("StatefulSet") and (ordinals or not recent) and fact.subject not in self._subjects:
            ordinals = _add_ordinal(ordinals, fact.subject)
        self._subjects |= {fact.subject}
        self._owners |= {fact.owner}
        self._nodes |= {fact.node}
        self._variants |= {fact.variant}
        if fact.kind is Kind.PREEMPTS:
            self._victims.update(fact.detail)  # a later preemptor can choose a victim that is still terminating
        if turns and (move := read_move(fact)):
            turns = turns.add(fact, move[0], len(move[1]))
        self.seqs.append(fact.seq)
        sizes = map(len, (self.seqs, self._subjects, self._owners, self._nodes, self._variants, self._victims))
        self.tallies.append(Tally._make(((*recent, fact), *sizes, self._first_us, turns, ordinals)))


def _add_ordinal(ordinals: _Ordinals, subject: Life | str) -> _Ordinals:
    """Return the ordinals with a pod's. More than a few are kept only while they count up or down by one."""
    digits = subject.key.rpartition("-")[2] if isinstance(subject, Life) else ""
    if not digits.isdecimal():
        return ()
    if (ordinal := int(digits)) in ordinals:
        return ordinals
    if len(ordinals) < _MAX_ORDINALS:
        return (*ordinals, ordinal)
    step = 1 if ordinal > ordinals[0] else -1
    steady = range(ordinals[0], ordinal, step)
    is_steady = steady == ordinals or (len(steady) == _MAX_ORDINALS and tuple(steady) == ordinals)
    return range(ordinals[0], ordinal + step, step) if is_steady else ()


class _Folder:
    """Puts the facts of one chapter into entries, as finely as `_MAX_ENTRIES` allows."""

    def __init__(self) -> None:
        self._facts: list[tuple[Fact, int]] = []  # with their pauses, while it may have to fold them again
        self._rolling: set[ObjectKey] = set()  # the workloads of which a rollout has deleted a pod
        self._alternating: set[ObjectKey] = set()  # those whose pods have come, gone and come again, or the reverse
        self._begin(_Grouping.PAUSE_AND_WORKLOAD)

    def _begin(self, grouping: _Grouping) -> None:
        self.entries: list[RunListEntry] = []
        self._grouping, self._pauses = grouping, 0
        self._splits: dict[ObjectKey, str] = {}  # the variant of a UnitedDeployment's last split
        self._open: dict[tuple[object, ...], int] = {}  # the place of the last entry of each sort
        self._last: dict[ObjectKey, tuple[Way, int]] = {}  # the way and the place of an owner's last entry with a move
        self._floors: dict[ObjectKey, int] = {}  # the place of its last entry of another way
        self._changes = Counter[ObjectKey]()  # how often an owner's way has changed
        self._overflow: dict[bool, int] = {}  # the places of the entries that take all moves of nodes, and of pods

    def add(self, fact: Fact, pause_us: int) -> None:
        begins_rollout = fact.kind is Kind.DELETED and fact.old_pods is not None and fact.owner not in self._rolling
        if begins_rollout:
            self._rolling.add(fact.owner)
        if self._grouping is _Grouping.NOTHING:
            self._place(fact, pause_us)
            return
        self._facts.append((fact, pause_us))
        if begins_rollout:
            self._fold_again(_Grouping.PAUSE_AND_WORKLOAD)
        elif not self._place(fact, pause_us):
            self._fold_again(self._grouping)

    def _fold_again(self, grouping: _Grouping) -> None:
        """Fold all facts with the finest grouping from this one on that has few enough entries."""
        while True:
            self._begin(grouping)
            known = len(self._alternating)
            if all(self._place(*timed) for timed in self._facts):
                return
            if len(self._alternating) == known:
                grouping = _Grouping(grouping + 1)

    def _place(self, fact: Fact, pause_us: int) -> bool:
        """Put a fact into an entry. Return False if the chapter has to be folded again."""
        if self._grouping is _Grouping.PAUSE_AND_WORKLOAD and pause_us >= NOTABLE_PAUSE_US:
            self._pauses += 1
        if self._grouping is _Grouping.PAUSE_AND_WORKLOAD and fact.kind is Kind.SPLIT:
            self._splits[fact.owner] = fact.variant
        way, owners = read_move(fact) or (None, ())
        key, turns = self._choose_sort(fact, owners)
        way = Way.BOTH if turns else way
        place = self._open.get(key)
        is_overtaken = place is not None and not all(self._may_join(owner, way, place) for owner in owners)
        is_nodes = owners == (NODES,)
        if owners and (is_nodes in self._overflow or (is_overtaken and len(self.entries) >= _MAX_MERGED_ENTRIES)):
            place = self._overflow.get(is_nodes)
            self._overflow[is_nodes] = self._put(fact, pause_us, place, Turns())
            return True
        place = self._open[key] = self._put(fact, pause_us, None if is_overtaken else place, turns)
        is_final = self._grouping is _Grouping.NOTHING
        for owner in owners:
            if way and not self._note_move(owner, way, place) and not is_final:
                return False
        return is_final or len(self.entries) <= _MAX_ENTRIES

    def _choose_sort(self, fact: Fact, owners: tuple[ObjectKey, ...]) -> tuple[tuple[object, ...], Turns | None]:
        """Return what the facts of its entry have in common, and the entry's turns if it has them."""
        is_merged = self._grouping is _Grouping.NOTHING
        if fact.old_pods is not None and fact.owner in self._rolling:
            return ("rollout", None if is_merged else fact.owner), Turns(is_rollout=True)
        if self._grouping is _Grouping.WORKLOAD and owners and not fact.removed and owners[0] in self._alternating:
            return ("turns", owners[0]), Turns()
        if is_merged or (fact.kind in _DEPARTURES and fact.owner[0] == "Pod"):
            return (self._pauses, fact.kind), None
        return (self._pauses, fact.kind, fact.owner, fact.variant, self._splits.get(fact.owner)), None

    def _put(self, fact: Fact, pause_us: int, place: int | None, turns: Turns | None) -> int:
        """Add a fact to the entry at this place, or else to a new one, and return its place."""
        if place is None:
            self.entries.append(RunListEntry(fact, pause_us, turns))
            return len(self.entries) - 1
        self.entries[place].add(fact)
        return place

    def _may_join(self, owner: ObjectKey, way: Way | None, place: int) -> bool:
        """Return whether every later entry with this owner's pods has them move in the same way, and none both ways."""
        last_way, last_place = self._last.get(owner, (way, place))
        return place >= last_place or (last_way is way is not Way.BOTH and place > self._floors.get(owner, -1))

    def _note_move(self, owner: ObjectKey, way: Way, place: int) -> bool:
        """Note the entry of an owner's latest move. Return False if its earlier ones should now join that."""
        last_way, last_place = self._last.get(owner, (way, place))
        self._last[owner] = way, max(place, last_place)
        if last_way is way and (way is not Way.BOTH or place == last_place):
            return True
        self._floors[owner] = last_place
        self._changes[owner] += 1
        if self._grouping is not _Grouping.WORKLOAD or self._changes[owner] < 2 or owner in self._alternating:
            return True
        self._alternating.add(owner)
        return False


class _Chapter(NamedTuple):
    seq: int
    first_entry: int


class EntryList:
    """The entries for the facts in `listed`, which may grow. Call `group` to bring them up to date."""

    def __init__(self, lives: Lives, listed: Sequence[Fact]) -> None:
        self.lives, self._listed = lives, listed
        self._start_us = lives.clock.get(lives.first_seq)
        self.commands: Sequence[CommandParts] = ()
        self._clear()

    def _clear(self) -> None:
        self.entries: list[RunListEntry] = []
        self.grouped_seq = self.lives.first_seq
        self._chapters = [_Chapter(0, 0)]
        self._folder, self._first_folded = _Folder(), 0  # of the last chapter, and the place after its heading
        self._last_us, self._period = self._start_us, -1
        self._fact_count = self._command_count = 0

    def group(self, commands: Sequence[CommandParts], *, has_periods: bool = False) -> None:
        """Put the new facts into entries. A later write can turn an inert command into one of the `commands`."""
        commands = [parts for parts in commands if parts[0][0] > self.lives.first_seq]
        if commands != self.commands and self._clip(commands) != self._clip(self.commands):
            self._clear()
        self.commands = commands
        for fact in self._listed[self._fact_count :]:
            self._add_commands(fact.seq)
            if has_periods and fact.at_us // _PERIOD_US != self._period:
                self._period = fact.at_us // _PERIOD_US
                self._begin_chapter(Fact(fact.seq, fact.at_us, Kind.PERIOD))
            if fact.kind is Kind.CARRIED_EDIT:
                self._begin_chapter(fact)
            elif fact.kind not in _TOLD_BY_EDIT or not self._is_in_edit(fact.seq):
                self._folder.add(fact, fact.at_us - self._last_us)
                self._last_us = fact.at_us
        self._add_commands(self.lives.seq)
        self.entries[self._first_folded :] = self._folder.entries
        self._fact_count, self.grouped_seq = len(self._listed), self.lives.seq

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
        place = bisect_right(self.commands, first_seq, key=lambda parts: parts[0][0])
        return [first for first, _ in self.commands[place - 1]]

    def _clip(self, commands: Sequence[CommandParts]) -> list[list[tuple[int, int]]]:
        seq = self.grouped_seq
        begun = (parts for parts in commands if parts[0][0] <= seq)
        return [[(first, min(last, seq)) for first, last in parts if first <= seq] for parts in begun]

    def _is_in_edit(self, seq: int) -> bool:
        parts = self.commands[self._command_count - 1] if self._command_count else ()
        return any(first <= seq <= last for first, last in parts)

    def _add_commands(self, seq: int) -> None:
        while self._command_count < len(self.commands) and self.commands[self._command_count][0][0] <= seq:
            first = self.commands[self._command_count][0][0]
            self._begin_chapter(Fact(first, self.lives.clock.get(first), Kind.EDIT))
            self._command_count += 1

    def _begin_chapter(self, heading: Fact) -> None:
        self.entries[self._first_folded :] = self._folder.entries
        self._chapters.append(_Chapter(heading.seq, len(self.entries)))
        self.entries.append(RunListEntry(heading))
        self._folder, self._first_folded, self._last_us = _Folder(), len(self.entries), heading.at_us


class RunList(EntryList):
    """The lives, the facts and the entries of a whole run."""

    def __init__(self, state: SimulationState) -> None:
        lives = Lives(state)
        self.facts = Facts(lives, state)
        super().__init__(lives, self.facts.listed)

    def extend(self, events: Iterable[Event]) -> None:
        for event in events:
            self.lives.observe(event)
            self.facts.observe(event)
