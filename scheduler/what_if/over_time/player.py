"""Plays a scenario's arrivals and departures, and keeps only metrics: no events and no finished pods."""

from collections.abc import Iterator

import numpy as np

from scheduler.analysis.caveats import Caveat
from scheduler.analysis.settling import Ending
from scheduler.engine.clock import SECOND_US, duration_us
from scheduler.engine.cycle.schedule_one import Cycle
from scheduler.engine.events import Event, ScenarioStepPlayed
from scheduler.engine.formatting import count
from scheduler.engine.objects.base import get_key
from scheduler.engine.objects.pods import is_active
from scheduler.engine.simulation.apply import DURATION_ANNOTATION
from scheduler.engine.simulation.arrivals import bind_next_arrival
from scheduler.engine.simulation.driver import Budget, Driver, RunOutcome
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.objects import has_matching_profile
from scheduler.engine.state.parts import Departures
from scheduler.what_if import unknowns
from scheduler.what_if.baseline import Baseline
from scheduler.what_if.over_time.backlog import Backlog
from scheduler.what_if.over_time.meter import Meter, Reading
from scheduler.what_if.over_time.trial import Trial, count_preempted
from scheduler.what_if.question import Scenario
from scheduler.what_if.run import Run

_POINTS = 100
_REPORT_EVERY = 500
_INSTANT_US = 1000
"""Simultaneous steps are microseconds apart, so a state that lasts less than this is no peak."""
_SHORTEST_TAIL_US = 60 * SECOND_US


def find_period_us(scenario: Scenario) -> tuple[int, int]:
    """Return the times between which means are taken: those of the first and the last arrival.

    If all arrive at once, or the last step is another change, the period goes on so that its effect counts.
    """
    steps = [step for step in scenario.steps if step.kind != "Service"] or scenario.steps  # a trace adds them at 0
    first, last = steps[0], steps[-1]
    length_us = last.at_us - first.at_us
    if (last.action, last.kind) == ("add", "Pod") and length_us >= SECOND_US / 2:
        return first.at_us, last.at_us
    return first.at_us, last.at_us + max(length_us // len(steps), _SHORTEST_TAIL_US)


class _Timeline:
    """Sums readings, weighted by time, in equal parts of a period."""

    def __init__(self, start_us: int, end_us: int) -> None:
        self.peak_nodes = 0.0
        self.end_us = end_us
        self._edges_us = [start_us + (end_us - start_us) * part // _POINTS for part in range(_POINTS + 1)]
        self._sums = np.zeros((_POINTS, len(Reading._fields)))
        self._now_us, self._part = start_us, 0
        self._readings: list[Reading] = []
        self._lengths_us: list[int] = []

    def extend(self, until_us: int, reading: Reading) -> None:
        """Record that the reading has held since the last call."""
        until_us = min(until_us, self.end_us)
        if until_us - self._now_us >= _INSTANT_US:
            self.peak_nodes = max(self.peak_nodes, reading.nodes_in_use)
        while self._now_us < until_us:
            edge_us = self._edges_us[self._part + 1]
            next_us = min(until_us, edge_us)
            self._readings.append(reading)
            self._lengths_us.append(next_us - self._now_us)
            self._now_us = next_us
            if next_us == edge_us:
                self._sums[self._part] = np.dot(list(zip(*self._readings, strict=True)), self._lengths_us)
                self._readings, self._lengths_us = [], []
                self._part += 1

    def compute_mean(self) -> Reading:
        return Reading(*(self._sums.sum(axis=0) / (self.end_us - self._edges_us[0])).tolist())

    def list_means(self) -> list[Reading]:
        return [Reading(*row) for row in (self._sums / np.diff(self._edges_us)[:, None]).tolist()]


def play_scenario(baseline: Baseline, run: Run, scenario: Scenario) -> Trial:
    """Play the scenario on the run's state, until the last departure. The run records nothing of it."""
    run.change("pause")
    state = run.after
    state.departures = _restore_departures(baseline)
    for step in scenario.schedule_steps(state.now_us):
        state.agenda.add(step)
    timeline = _Timeline(*(state.now_us + after_us for after_us in find_period_us(scenario)))
    meter, backlog = Meter(state), Backlog(state)
    preempted = 0
    ending = Ending(state)
    driver = Driver(state, wait=ending.find_next_us, decide=run.decide)
    refusals: list[ScenarioStepPlayed] = []
    for number, events in enumerate(_iterate_steps(driver, run, meter)):
        timeline.extend(state.now_us, meter.read())
        backlog.follow(events)
        preempted += count_preempted(events)
        meter.update()
        for event in events:
            if isinstance(event.happening, ScenarioStepPlayed) and event.happening.refused:
                refusals.append(event.happening)
        if baseline.progress and number % _REPORT_EVERY == 0:
            baseline.progress(run.stage, len(scenario.steps) - len(state.agenda), len(scenario.steps))
    timeline.extend(timeline.end_us, meter.read())
    metrics = timeline.compute_mean()._asdict() | meter.summarize_waits() | {"peak_nodes": timeline.peak_nodes}
    metrics["pods_preempted"] = preempted
    caveats = [*_judge_refusals(refusals), *_judge_unplaced(baseline, state)]
    is_cut_short = driver.outcome is RunOutcome.EXHAUSTED or ending.is_out_of_time
    return Trial(state, metrics, timeline.list_means(), caveats, is_cut_short)


def _iterate_steps(driver: Driver, run: Run, meter: Meter) -> Iterator[list[Event]]:
    for events in driver.iterate_steps(budget=Budget(steps=run.max_steps)):
        yield events
        while binding := bind_next_arrival(driver.simulation, run.decide or Cycle.run):
            meter.count_placement()
            yield binding


def _restore_departures(baseline: Baseline) -> Departures:
    """Return the ends of the pods that run already, which other what-if runs ignore."""
    departures, known_us = Departures(), baseline.source.departures.dump()
    for key, pod in baseline.state.pods.items():
        if key in baseline.run.bound_us:
            if lifetime_us := duration_us(pod.annotations.get(DURATION_ANNOTATION, "")):
                departures.add(key, baseline.run.bound_us[key] + lifetime_us)
        elif key in known_us and pod.node_name:
            departures.add(key, known_us[key])
    return departures


def _judge_refusals(refusals: list[ScenarioStepPlayed]) -> Iterator[Caveat]:
    if refusals:
        text = f"{count(len(refusals), 'step')} of the scenario had no effect. The first: {refusals[0].refused}."
        yield Caveat.assumption("refused-steps", text)


def _judge_unplaced(baseline: Baseline, state: Simulation) -> Iterator[Caveat]:
    """Yield a reason, if there is one, why a pod that got no node here may get one in a cluster."""
    for key, pod in state.pods.items():
        if pod.node_name or key in baseline.pending or not is_active(pod):
            continue
        is_foreign = not has_matching_profile(baseline.state, pod)
        if (is_foreign or state.queued(key)) and (doubt := unknowns.judge_pending_pod(baseline, state, pod)):
            yield doubt.attribute(get_key("Pod", pod))
            return
