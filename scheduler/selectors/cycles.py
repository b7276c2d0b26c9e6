"""Read scheduling cycles from the event log: the record of a given cycle, and the latest cycle."""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from itertools import islice
from typing import Literal, TypedDict

import msgspec
from django.db.models import Q, QuerySet

from scheduler import store
from scheduler.engine.cycle.decision import Decision
from scheduler.engine.events import Observation
from scheduler.engine.state.tally import TallyData
from scheduler.models import Event
from scheduler.selectors.cycle_numbers import load_cycle_numbers
from scheduler.store.results import find_result_seqs

Outcome = Literal["open", "bound", "unschedulable", "error"]

RECENT_CYCLES = 50
CYCLE_KINDS = ("CycleStarted", "PhaseReached", "CycleFinished")


@dataclass(slots=True)
class CycleRecord:
    """A scheduling cycle as recorded in the event log."""

    number: int
    pod: str = ""
    attempt: int = 0
    popped_seq: int = 0
    popped_us: int = 0
    phase: str = ""  # the last one logged
    finished_seq: int | None = None
    finished_us: int | None = None
    decision: Decision | None = field(default=None, repr=False)  # None until the cycle finishes
    observation: Observation | None = None  # set if a real scheduler made the attempt
    undone_before: int = 0  # the number of earlier cycles in the log that its run does not have
    source: str = ""  # the queue that the pod was popped from

    @property
    def run_number(self) -> int:
        """The cycle's number without counting undone cycles, which is the one that pages show."""
        return self.number - self.undone_before

    @property
    def outcome(self) -> Outcome:
        """The outcome of the cycle's decision, or "open" if it has none yet."""
        return self.decision.outcome if self.decision else "open"


def cycle_record(cluster_id: int, number: int, up_to: int) -> CycleRecord | None:
    """Return the record of cycle `number` as of event `up_to`, even if undone, or None if it had not started."""
    return _build_records(cluster_id, store.events_of_cycle(cluster_id, number, up_to)).get(number)


def list_result_seqs(cluster_id: int, record: CycleRecord) -> tuple[int, ...]:
    """Return the seqs of the events with which a client has reported this cycle's results. More can follow at any time.

    There are none unless the user's own scheduler has finished the cycle.
    """
    if record.finished_seq is None or record.observation is None or record.observation.scheduler is None:
        return ()
    return find_result_seqs(cluster_id, record.pod, record.finished_seq)


def find_finished_record(cluster_id: int, record: CycleRecord) -> CycleRecord | None:
    """Return the finished record of a cycle that was still in progress in `record`, or None if it never finished."""
    rows = Event.objects.filter(cluster_id=cluster_id, cycle=record.number, kind__in=CYCLE_KINDS)
    found = _build_records(cluster_id, rows.filter(seq__gte=record.popped_seq).order_by("seq")).get(record.number)
    return found if found is not None and found.popped_seq == record.popped_seq and found.decision else None


class Eviction(TypedDict):
    """The pods that a cycle preempted on a node."""

    cycle: int
    node: str
    victims: list[str]


def list_evictions(cluster_id: int, record: CycleRecord) -> list[Eviction]:
    """Return whom the pod preempted in this attempt and in its recent earlier ones, newest first."""
    decisions = [(record.number, record.decision)] if record.decision else []
    if record.attempt > 1:
        events = Event.objects.filter(build_lineage_filter(cluster_id, record.popped_seq), cluster_id=cluster_id)
        finished = events.filter(object_key=f"Pod/{record.pod}").exclude(outcome="").order_by("-seq")
        # Any cycles before its first attempt belong to another pod of the same name.
        payloads = finished.values_list("payload", flat=True)[: min(record.attempt - 1, RECENT_CYCLES)]
        decisions += [(payload["number"], Decision.from_data(payload["decision"])) for payload in payloads]
    return [
        Eviction(cycle=number, node=decision.nominated_node or "", victims=list(decision.victims))
        for number, decision in decisions
        if decision.victims
    ]


def build_lineage_filter(cluster_id: int, up_to: int, *, after: int = 0, before: int | None = None) -> Q:
    """Return a filter for the events in effect at event `up_to`, which excludes undone events.

    Pass further bounds as `after` and `before`. SQLite seeks to only one bound of each side, and scans from there.
    """
    last = up_to if before is None else before - 1
    stretches = Q()
    for stretch in store.lineage(cluster_id, up_to):
        stretches |= Q(seq__gt=max(stretch.after, after), seq__lte=min(stretch.last, last))
    return stretches


def filter_outcome(rows: QuerySet[Event], outcome: str) -> QuerySet[Event]:
    """Keep the events that finished a cycle with this outcome, in the terms that SQLite needs to use their index."""
    return rows.filter(outcome__gt="", outcome=outcome)


def count_outcomes(cluster_id: int, tally: TallyData) -> dict[str, int]:
    """Count the cycles that the log still has by outcome: those in `tally`, less those that were pruned."""
    counts: Counter[str] = Counter()
    pruned = store.newest_of_kind(cluster_id, "HistoryPruned", 0, store.pruned_seq(cluster_id))
    for sign, one in ((1, tally), *((-1, msgspec.convert(row.payload["tally"], TallyData)) for row in pruned)):
        for result, _, times in one.attempts:
            counts["bound" if result == "scheduled" else result] += sign * times
    return dict(+counts)


def last_cycle(cluster_id: int, up_to: int) -> int | None:
    """Return the number of the latest cycle as of event `up_to`, ignoring undone cycles, or None if there is none.

    Cycles whose pod has since been deleted are skipped, unless that applies to all recent cycles.
    """
    begun = list(islice(_iterate_cycle_starts(cluster_id, up_to), RECENT_CYCLES))
    if not begun:
        return None
    if not store.newest_of_kind(cluster_id, "ObjectDeleted", begun[0].seq, up_to):
        return begun[0].cycle
    gone = _find_cycles_of_deleted_pods(cluster_id, begun, up_to)
    return next((row.cycle for row in begun if row.cycle not in gone), begun[0].cycle)


def _iterate_cycle_starts(cluster_id: int, up_to: int) -> Iterator[store.EventRow]:
    """Yield the recent CycleStarted events up to event `up_to` that were not undone, newest first."""
    for stretch in reversed(store.lineage(cluster_id, up_to)):
        yield from store.newest_of_kind(cluster_id, "CycleStarted", *stretch, RECENT_CYCLES)


def _find_cycles_of_deleted_pods(cluster_id: int, begun: Sequence[store.EventRow], up_to: int) -> set[int | None]:
    """Return the numbers of the finished cycles whose pod was later deleted, among `begun` (ordered newest first)."""
    after = Event.objects.filter(build_lineage_filter(cluster_id, up_to, after=begun[-1].seq), cluster_id=cluster_id)
    deletions = after.filter(kind="ObjectDeleted", object_key__in={row.object_key for row in begun}).order_by("seq")
    last = dict(deletions.values_list("object_key", "seq"))
    found = [row.cycle for row in begun if last.get(row.object_key, 0) > row.seq]
    return set(after.filter(kind="CycleFinished", cycle__in=found).values_list("cycle", flat=True)) if found else set()


def cycle_records(cluster_id: int, numbers: Iterable[int | None], up_to: int) -> list[CycleRecord]:
    """Return the records of those of the cycles that had started by event `up_to`, even if undone, newest first."""
    rows = Event.objects.filter(cluster_id=cluster_id, cycle__in=list(numbers), kind__in=CYCLE_KINDS, seq__lte=up_to)
    return sorted(_build_records(cluster_id, rows.order_by("seq")).values(), key=lambda record: -record.popped_seq)


def _build_records(cluster_id: int, rows: Iterable[Event | store.EventRow]) -> dict[int, CycleRecord]:
    """Build cycle records from events, keyed by cycle number. If a number was reused after an undo, the latest wins."""
    records: dict[int, CycleRecord] = {}
    for row in rows:
        number = row.cycle or 0
        if row.kind == "CycleStarted":
            pod, attempt, source = row.payload["pod"], row.payload["attempt"], row.payload["source"]
            records[number] = CycleRecord(number, pod, attempt, row.seq, row.at_us, phase="Pop", source=source)
        elif number not in records:
            continue
        elif row.kind == "PhaseReached":
            records[number].phase = row.payload["phase"]
        elif row.kind == "CycleFinished":
            record = records[number]
            record.finished_seq, record.finished_us = row.seq, row.at_us
            record.decision = Decision.from_data(row.payload["decision"])
            record.observation = msgspec.convert(row.payload.get("observation"), Observation | None)
    if records:
        numbers = load_cycle_numbers(cluster_id, max(record.popped_seq for record in records.values()))
        for record in records.values():
            record.undone_before = record.number - numbers.count(record.number)
    return records
