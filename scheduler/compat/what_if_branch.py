"""Repeats the start of a what-if run on a stored cluster, so that it can be stepped through from there."""

from collections.abc import Iterator, Sequence
from itertools import takewhile
from typing import Any

import msgspec

from scheduler.engine.events import Event, ScenarioLoaded
from scheduler.engine.objects import ObjectKey, api_kind, merge_patch
from scheduler.engine.objects.patch import build_merge_patch
from scheduler.engine.scenario import ScenarioStep
from scheduler.engine.simulation.actions import FILE_ACTIONS
from scheduler.engine.simulation.autoscaler_inputs import AutoscalerInputs
from scheduler.engine.simulation.simulation import Simulation
from scheduler.what_if.amendment import Amendment
from scheduler.what_if.baseline import NO_AUTOSCALER, Baseline
from scheduler.what_if.question import Scenario
from scheduler.what_if.run import Run, Step


def start_branch(
    state: Simulation,
    steps: Sequence[Step],
    name: str,
    inputs: AutoscalerInputs = NO_AUTOSCALER,
    scenario: Scenario | None = None,
) -> list[Event]:
    """Apply the baseline and the steps before the pause to `state`, and plan the later ones and `scenario`.

    A run knows only the fields that the engine reads, so patches are applied to the stored manifests here.
    """
    amendments = [msgspec.convert(step.body, Amendment) for step in steps if step.action == "amend"]
    steps = steps[len(amendments) :]
    baseline = Baseline(state, keep_events=True, inputs=inputs, amendments=amendments)
    run = Run(baseline.state, max_steps=baseline.max_steps, keep_events=True)

    def load(key: ObjectKey) -> dict[str, Any] | None:
        return baseline.amended.get(key) or (state.get_manifest(key) if state.cluster.get(*key) else None)

    first = list(takewhile(lambda step: step.action != "pause", steps))
    with run.after.use_manifests(load):
        for step in first:
            if step.action == "settle":
                run.settle()
            elif not step.key[0] or (step.action == "add") == (run.after.cluster.get(*step.key) is None):
                run.change(step.action, step.key, step.body)
    run.flush()
    offset_us = run.after.now_us + 1 - (steps[len(first)].at_us if len(first) < len(steps) else 0)
    later = list(_plan_later_steps(run.after, steps[len(first) :], offset_us))
    if scenario:
        later += (_restore_unread_fields(state, step) for step in scenario.schedule_steps(run.after.now_us))
    if later:
        run.after.emit(ScenarioLoaded(name, later))
        run.flush()
    events = [*baseline.run.events, *run.events]
    for event in events:
        state.apply(event)
    return events


def _plan_later_steps(state: Simulation, steps: Sequence[Step], offset_us: int) -> Iterator[ScenarioStep]:
    """Yield the steps as a scenario, without patches of objects that controllers have yet to create and name."""
    added = {step.key for step in steps if step.action == "add"}
    for step in steps:
        for name in step.body["names"] if step.action == "drain" else ():
            yield ScenarioStep(step.at_us + offset_us, FILE_ACTIONS["drain"].stored_name, "Node", "", name)
        if step.action == "add":
            manifest = step.body
        elif step.action == "delete":
            manifest = None
        elif step.action == "patch" and (step.key in added or state.cluster.get(*step.key)):
            manifest = {"kind": api_kind(step.key[0]), "metadata": {}, **step.body}
        else:
            continue
        yield ScenarioStep(step.at_us + offset_us, step.action, *step.key, manifest)


def _restore_unread_fields(state: Simulation, step: ScenarioStep) -> ScenarioStep:
    """Complete the partial copies that jobs of earlier releases hold instead of patches."""
    key = step.key
    if step.action != "update" or (stored := state.cluster.get(*key)) is None:
        return step
    patch = build_merge_patch(msgspec.to_builtins(stored), step.manifest or {})
    return msgspec.structs.replace(step, manifest=merge_patch(state.get_manifest(key), patch))
