"""Coordinates a scheduling cycle: filters locally, distributes scoring as map and reduce jobs, and selects a node."""

import pickle
from contextlib import suppress
from functools import partial
from typing import NamedTuple

import numpy as np

from scheduler.engine.cycle.decision import Decision
from scheduler.engine.cycle.phases import phase_of
from scheduler.engine.cycle.schedule_one import Cycle
from scheduler.engine.errors import PluginError
from scheduler.engine.framework import Int64Array
from scheduler.execution import presence
from scheduler.execution.exchange import Exchange
from scheduler.execution.jobs import Executor, InProcess, Job, Workers
from scheduler.execution.progress import Observer, ProgressReporter
from scheduler.execution.ranges import format_range, split_ranges
from scheduler.execution.redis import Unavailable
from scheduler.execution.report import Recorder, TaskTime, save_report
from scheduler.execution.tasks import map_range, map_whole, reduce_row
from scheduler.models.transactions import defer_until_commit

Rows = dict[str, Int64Array]
UNPICKLABLE = (pickle.PicklingError, AttributeError, TypeError)


class Attempt(NamedTuple):
    decision: Decision
    tasks: list[TaskTime]


def decide(
    cycle: Cycle,
    *,
    cluster_id: int,
    observe: Observer | None = None,
    quiet: float = 0.0,
    range_size: int | None = None,
) -> Attempt:
    """Run a scheduling cycle and return its decision and task timings. The result equals that of `cycle.run()`.

    `observe` is called with scores as they arrive; those of the first `quiet` seconds are batched. `range_size`
    overrides PODIUM_RANGE_SIZE (see `split_ranges`). The execution report
    is saved for `load_report(cluster_id, cycle.number)`.
    """
    recorder = Recorder()
    reporter = ProgressReporter(cycle.number, recorder.report, observe, quiet)
    _prepare(cycle, recorder)
    raw: Rows = {}
    normalized: Rows = {}
    if cycle.needs_scoring:
        try:
            raw, normalized = _score(cycle, cluster_id, recorder, reporter, range_size)
        except PluginError as problem:
            cycle.fail(phase_of(problem), str(problem))
    else:
        recorder.report["executor"] = presence.executor_now()
    with recorder.phase("Select" if len(cycle.feasible) else "PostFilter"):
        decision = cycle.finish(raw, normalized)
    defer_until_commit(partial(save_report, cluster_id, cycle.number, recorder.report))
    return Attempt(decision, recorder.report["tasks"])


def preview_phase(
    cycle: Cycle, until: str, *, cluster_id: int, observe: Observer | None = None, quiet: float = 0.0
) -> None:
    """Run an open cycle up to the phase `until` (Map or Reduce) without deciding, and save its execution report.

    This serves stepping by phase. Scores are not logged, so finishing the cycle computes them again. A cycle that needs
    no scoring gets no report. A `PluginError` in scoring is ignored.
    """
    recorder = Recorder()
    reporter = ProgressReporter(cycle.number, recorder.report, observe, quiet)
    _prepare(cycle, recorder)
    if cycle.needs_scoring:
        with suppress(PluginError):  # reported when the cycle is finished
            _score(cycle, cluster_id, recorder, reporter, None, reduces=until != "Map")
        defer_until_commit(partial(save_report, cluster_id, cycle.number, recorder.report))


def _prepare(cycle: Cycle, recorder: Recorder) -> None:
    """Run and time the PreFilter, Filter and PreScore phases."""
    for name, step in (("PreFilter", cycle.pre_filter), ("Filter", cycle.filter), ("PreScore", cycle.pre_score)):
        with recorder.phase(name):
            step()


def _score(
    cycle: Cycle,
    cluster_id: int,
    recorder: Recorder,
    reporter: ProgressReporter,
    range_size: int | None,
    *,
    reduces: bool = True,
) -> tuple[Rows, Rows]:
    """Run Map and Reduce, on workers if possible, and return the raw and the normalized scores by plugin.

    Without `reduces`, only Map runs, and the normalized scores are empty.
    """
    reporter.prepared(cycle.score_plugin_names)
    with recorder.phase("Prepare"):
        executor = _choose_executor(cycle, cluster_id, reporter)
    with executor:
        with recorder.phase("Map"):
            raw = _map(cycle, executor, recorder, reporter, range_size)
        normalized: Rows = {}
        if reduces:
            with recorder.phase("Reduce"):
                normalized = _reduce(cycle, raw, executor, recorder, reporter)
    recorder.report["executor"], recorder.report["note"] = executor.name, executor.note
    return raw, normalized


def _map(
    cycle: Cycle, executor: Executor, recorder: Recorder, reporter: ProgressReporter, range_size: int | None
) -> Rows:
    """Run the map jobs and return each plugin's raw scores for all feasible nodes."""
    raw = {name: np.zeros(len(cycle.feasible), np.int64) for name in cycle.score_plugin_names}
    jobs = [*_build_range_jobs(cycle, range_size), *_build_whole_list_jobs(cycle)]
    reporter.mapping(len(jobs))
    for count, done in enumerate(executor.run(jobs), start=1):
        first = done.job.first
        for name, scores in done.arrays.items():
            raw[name][first : first + done.job.length] = scores
        if cycle.score_errors is not None:
            cycle.score_errors.add(done.cells)
        span = (first, first + done.job.length) if done.job.task is map_range else None
        recorder.task("map", done.job.label, done.worker, done.started, done.ended, done.resent, span)
        reporter.mapped(done, first, count, len(jobs))
    return raw


def _build_range_jobs(cycle: Cycle, size: int | None) -> list[Job]:
    """Build one map job per range of nodes, covering all plugins that can score a range on its own."""
    in_parts, collects = len(cycle.score_plugin_names) > len(cycle.whole_lists), cycle.score_errors is not None
    return [
        Job(
            name=f"map:{first}",
            kind="map",
            label=format_range(first, last),
            length=last - first,
            task=map_range,
            args=(first, last, collects),
            compute=partial(cycle.map, first, last),
            first=first,
        )
        for first, last in split_ranges(len(cycle.feasible) if in_parts else 0, size)
    ]


def _build_whole_list_jobs(cycle: Cycle) -> list[Job]:
    """Build one map job for each plugin that must score all feasible nodes at once."""
    rows, collects = len(cycle.feasible), cycle.score_errors is not None
    return [
        Job(
            name=f"map:{name}",
            kind="map",
            label=f"{name}: whole list",
            length=rows,
            task=map_whole,
            args=(name, collects),
            compute=partial(cycle.map_whole, name),
        )
        for name in cycle.whole_lists
    ]


def _reduce(cycle: Cycle, raw: Rows, executor: Executor, recorder: Recorder, reporter: ProgressReporter) -> Rows:
    """Normalize scores to 0…100, with one job per plugin that implements it, and return the scores of all plugins."""
    jobs = [_build_reduce_job(cycle, name, row) for name, row in raw.items() if _normalizes(cycle, name)]
    reporter.reducing([job.label for job in jobs])
    normalized = dict(raw)
    for count, done in enumerate(executor.run(jobs), start=1):
        name = done.job.label
        normalized[name] = done.arrays[name]
        recorder.task("reduce", name, done.worker, done.started, done.ended, done.resent)
        reporter.reduced(done, name, count, len(jobs))
    return normalized


def _build_reduce_job(cycle: Cycle, name: str, row: Int64Array) -> Job:
    """Build the job that normalizes `row`, the raw scores of the plugin `name`."""

    def compute() -> Rows:
        """Return the plugin's normalized scores under its name, computed in this process."""
        return {name: cycle.reduce(name, row)}

    return Job(f"reduce:{name}", "reduce", name, len(row), reduce_row, (name,), compute, {name: row})


def _normalizes(cycle: Cycle, name: str) -> bool:
    """Return whether the Score plugin `name` implements NormalizeScore. It is False before PreScore."""
    return cycle.scoring is not None and cycle.scoring.plugins[name].implements("normalize")


def _choose_executor(cycle: Cycle, cluster_id: int, reporter: ProgressReporter) -> Executor:
    """Return a Celery executor if workers can be used, or else an in-process executor with a note that says why.

    For the workers, this stores the cycle's scoring state in Redis.
    """
    has_workers = presence.alive("worker")
    if has_workers is None:
        return InProcess("Computed in process: the broker is unavailable.")
    if not has_workers:
        return InProcess("Computed in process: no worker is available.")
    try:
        return Workers(Exchange.open(cluster_id, cycle.number, cycle.prepared()), reporter.flush)
    except PluginError:
        if cycle.score_errors is None:
            raise
        return InProcess("Computed in process: a plugin failed before tasks were sent.")
    except Unavailable as error:
        return InProcess(f"Computed in process: sending to the broker failed ({error}).")
    except UNPICKLABLE as error:
        return InProcess(f"Computed in process: a plugin's scoring state cannot be serialized ({error}).")
