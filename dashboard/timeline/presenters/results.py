"""The lanes of an edit's result: each workload that the edit affects, with the edit and without it."""

from collections.abc import Iterator, Mapping, Sequence
from itertools import groupby, zip_longest
from operator import attrgetter
from typing import NamedTuple
from weakref import WeakKeyDictionary

from dashboard.timeline.presenters.axis import Moments, format_time
from dashboard.timeline.presenters.drawing import Painter
from dashboard.timeline.presenters.folding import name_owner
from dashboard.timeline.schemas import Band, Lane
from scheduler.analysis.lives.dips import BATCH_KINDS, ReadyCount, list_counts
from scheduler.analysis.lives.fold import Lives
from scheduler.analysis.workloads.summaries import WorkloadSummary, summarize_workloads
from scheduler.engine.formatting import count
from scheduler.engine.objects import ObjectKey
from scheduler.engine.state.moves import BOUND, GONE
from scheduler.reports.short_names import add_node_names
from scheduler.what_if.forecast.differences import Fate
from scheduler.what_if.forecast.node_ends import find_redrawn_owners
from scheduler.what_if.forecast.pairs import RunPair
from scheduler.what_if.forecast.runs import ForecastRun
from scheduler.what_if.forecast.table import select_effects
from scheduler.what_if.verdicts.availability import Availability, measure_end
from scheduler.what_if.wording.shortages import format_durations

_MAX_COUNTS = 200  # of one lane
_SIDES = ("with", "without")


class Result(NamedTuple):
    """The lanes of edit `number`, whose runs reach from `start_us` to `end_us`. They are shared: do not modify them."""

    number: int
    lanes: list[Lane]
    more: int
    start_us: int
    end_us: int


_results = WeakKeyDictionary[RunPair, dict[int, Result]]()  # by their limit


def draw_result(pair: RunPair, number: int, limit: int, node_names: Mapping[str, str]) -> Result | None:
    """Return about `limit` lanes of a pair of runs, or None if its edit affects no pod."""
    known = _results.setdefault(pair, {})
    if limit not in known:
        paired, single = _list_owners(pair)
        drawn = paired[: limit // 2]
        lanes = _draw_pairs(pair, drawn, node_names)
        lanes += _draw_singles(pair, single[: limit - len(lanes)])
        for lane in lanes[:1]:
            lane.is_current = True
        more, end_us = 2 * len(paired) + len(single) - len(lanes), max(pair.edited.end_us, pair.without.end_us)
        known[limit] = Result(number, lanes, more, pair.edited.source.now_us, end_us)
    return known[limit] if known[limit].lanes else None


def describe_worst(side: Availability | None) -> str:
    """Return a workload's worst moment, such as "none ready for 5m1s" or "only 3 of 5 for 5m31s"."""
    if side is None or side.fewest is None:
        return "absent" if side is None else "always ready"
    if side.seconds is None:
        return f"{side.ready:,} of {side.desired:,} ready" if side.ready else "none ready"
    share = f"{side.fewest:,} of {side.desired:,}" if side.fewest < side.desired else f"{side.fewest:,}"
    return f"{f'only {share}' if side.fewest else 'none ready'} for {format_durations([side])}"


def _list_owners(pair: RunPair) -> tuple[list[ObjectKey], list[ObjectKey]]:
    """Return the owners that fare differently, and then those for which one lane is enough.

    The edit's own come first, then the worst. The others are harmed either way, or only have pods that go elsewhere.
    """
    effects = select_effects(pair)
    differing = [effect.owner for effect in effects if effect.fate is not Fate.ELSEWHERE or effect.owner[0] == "Pod"]
    paired = dict.fromkeys([*(outcome.key for outcome in pair.outcomes), *differing])
    if not (paired or effects):
        return [], []
    others = dict.fromkeys([*(one.key for one in pair.list_harmed_alike()), *(one.owner for one in effects)])
    return sorted(paired, key=lambda owner: owner not in pair.targets), [
        owner for owner in others if owner not in paired and owner[0] != "Pod"
    ]


def _draw_pairs(pair: RunPair, owners: Sequence[ObjectKey], node_names: Mapping[str, str]) -> list[Lane]:
    pods = [f"{namespace}/{name}" for kind, namespace, name in owners if kind == "Pod"]
    runs = pair.edited, pair.without
    folds = [Lives(run.source, run.events, pods) for run in runs if pods]
    names = add_node_names(node_names, [name for lives in folds for name in lives.node_names]) if pods else {}
    lanes = []
    for owner in owners:
        for tag, run, lives in zip_longest(_SIDES, runs, folds):
            lane = _draw_pod(lives, owner, names) if owner[0] == "Pod" else _draw_readiness(run, owner)
            lane.title, lane.tag = name_owner(owner), tag
            lanes.append(lane)
    return lanes


def _draw_singles(pair: RunPair, owners: Sequence[ObjectKey]) -> Iterator[Lane]:
    for owner in owners:
        lane = _draw_readiness(pair.edited, owner)
        lane.title, lane.tag = name_owner(owner), "either way"
        if not lane.is_harmed:
            moved = sum(effect.pods for effect in select_effects(pair) if effect.owner == owner)
            lane.tag = "by chance" if owner in find_redrawn_owners(pair) else ""
            lane.note = f"{count(moved, 'pod goes', 'pods go')} elsewhere"
        yield lane


def _draw_pod(lives: Lives, owner: ObjectKey, node_names: Mapping[str, str]) -> Lane:
    if not (namesakes := lives.by_pod.get("/".join(owner[1:]))):
        return Lane(owner[2], note="not created")
    lane = Painter(lives, Moments(lives, lives.now_us), lives.seq, node_names).draw_pod(*namesakes)
    last = namesakes[-1].stretches[-1]
    lane.is_harmed = last.is_displaced or last.place not in (BOUND, GONE)
    if last.place == BOUND and last.cycle:  # its bar names the node
        lane.note = f"placed at {format_time(last.at_us, lives.start_us)}"
    return lane


def _draw_readiness(run: ForecastRun, owner: ObjectKey) -> Lane:
    """Draw a workload's ready pods, from the counts that give the result its durations."""
    before, after = (summarize_workloads(state).get(owner, WorkloadSummary(owner)) for state in (run.source, run.after))
    first, *later = list_counts(run.readiness, before, after, run.source.seq, run.last_seq)
    moments = groupby([first._replace(at_us=run.source.now_us), *later], attrgetter("at_us"))
    counts, is_batch = [[*together][-1] for _, together in moments], owner[0] in BATCH_KINDS
    if not is_batch and (most := max(one.wanted for one in counts)):  # a rollout's surge is no gain
        counts = [one._replace(ready=min(one.ready, most)) for one in counts]
    counts = _thin([next(alike) for _, alike in groupby(counts, attrgetter("ready", "wanted", "is_short"))])
    side = measure_end(summarize_workloads(run.after).get(owner), run.dips.get(owner))
    is_harmed = side is not None and side.fewest is not None
    gaps = [0 if is_batch else max(one.wanted - one.ready, 0) for one in counts]
    short = [one.is_short or bool(side and side.ends_short and one.ready <= side.ready) for one in counts]
    bands = [
        Band(BOUND, "ready", [max(one.ready, 0) for one in counts]),
        Band("starting", "not ready yet", [gap * (not is_short) for gap, is_short in zip(gaps, short, strict=True)]),
        Band("lacking", "not ready", [gap * is_short for gap, is_short in zip(gaps, short, strict=True)]),
    ]
    is_steady = is_harmed or side is None or (before.ready and side.desired and not is_batch and not any(gaps))
    return Lane(
        owner[2],
        note=describe_worst(side) if is_steady else f"{after.ready:,} of {after.desired:,} ready",
        is_harmed=is_harmed,
        times=[one.at_us - run.source.start_us for one in counts],
        bands=[band for band in bands if any(band.counts)],
        labels=list(map(_label_count, counts, gaps, strict=True)),
    )


def _thin(counts: list[ReadyCount]) -> list[ReadyCount]:
    """Of many counts, keep those that last longest."""
    if len(counts) <= _MAX_COUNTS:
        return counts
    places = sorted(range(1, len(counts) - 1), key=lambda place: counts[place].at_us - counts[place + 1].at_us)
    return [counts[place] for place in (0, *sorted(places[:_MAX_COUNTS]), -1)]


def _label_count(pods: ReadyCount, gap: int) -> str:
    if pods.ready <= 0:
        return "none ready" if gap else ""
    return f"{pods.ready:,} of {pods.wanted:,} ready" if gap else f"{pods.ready:,} ready"
