"""Says what the last step did and what the next one will do, at any position in a cluster's history."""

import math
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from functools import cache, partial
from typing import NamedTuple

import msgspec

from scheduler import store
from scheduler.analysis.lives.fold import Lives
from scheduler.analysis.lives.progress import describe_progress
from scheduler.analysis.lives.records import Stretch
from scheduler.analysis.stepping import preview_change
from scheduler.engine.clock import SECOND_US
from scheduler.engine.cycle.phases import MAIN_PHASES
from scheduler.engine.events import CycleFinished, CycleStarted, Event, ScenarioStepPlayed
from scheduler.engine.explain.queue_order import explain_first_place
from scheduler.engine.formatting import age, join_sentences
from scheduler.engine.queue.entry import ACTIVE
from scheduler.engine.simulation.simulation import Simulation
from scheduler.models import Cluster, KubeObject, Node, Pod
from scheduler.models import Event as EventRow
from scheduler.selectors.edits import load_numbered_edit
from scheduler.selectors.history import History, Position, RecordedRun, Step
from scheduler.selectors.launches import describe_launches
from scheduler.selectors.lives import reading_lives
from scheduler.selectors.run_end import RunEnd, describe_run_end
from scheduler.selectors.step_wording import (
    NOTABLE_WAIT_US,
    FindStretch,
    describe_carried_edits,
    describe_events,
    split_description,
)
from scheduler.services.edits.edit_wording import describe_edit
from scheduler.services.running.cycles import find_next_phase
from scheduler.services.running.steps import has_ended
from scheduler.services.writing.remaining_steps import load_snapshot_facts, recall_failures
from scheduler.store.cache import LRUCache

_MAX_QUICK_ROWS = 200
_MIRROR = "This cluster follows a live one. Step continues in a branch."


class Outlook(NamedTuple):
    """What the next step does after `wait_us`, also in `brief`, or else the run's `end`."""

    step: str = ""
    wait_us: int = 0
    brief: str = ""
    end: RunEnd | None = None

    @property
    def is_known(self) -> bool:
        return bool(self.step or self.end)

    @property
    def text(self) -> str:
        if self.end:
            return self.end.text
        return f"In {format_wait(self.wait_us)}: {self.step}" if self.wait_us else self.step


class Steps(NamedTuple):
    """The steps on either side of a position. `last` is "" at the first event, and `cycle` is that step's, if any."""

    last: str
    outlook: Outlook
    progress: str = ""
    cycle: int | None = None
    besides_cycle: str = ""
    is_own_cycle: bool = False  # whether a client of the Kubernetes API decided it
    is_edit: bool = False  # whether `last` tells of an edit


class _Narrator(NamedTuple):
    """What the wording of a recorded step needs besides its events."""

    cluster: Cluster
    find_stretch: FindStretch
    names_users: bool

    def name_actor(self, seq: int) -> str:
        actors = EventRow.objects.values_list("actor", flat=True)
        actor = actors.get(cluster=self.cluster.pk, seq=seq) if self.names_users else ""
        return actor or "Somebody"


_outlooks: LRUCache[tuple[int, datetime, int], Outlook] = LRUCache(64)


@dataclass(frozen=True, slots=True)
class _StepSummary:
    """Sentences with names in backticks. `last` is "" at the start.

    If nothing is left (`is_done`), `next` says how things stand, `has_problems` whether pods are Pending or missing,
    and `has_timer` whether the clock could still be advanced to a retry. `progress` is that of a changing workload.
    """

    last: str
    next: str
    is_done: bool
    has_problems: bool
    has_timer: bool
    progress: str = ""


def summarize_step(
    cluster: Cluster,
    position: Position,
    *,
    by_phase: bool = False,
    is_quick: bool = False,
    with_progress: bool = False,
    is_thrifty: bool = False,
) -> _StepSummary:
    """With `is_quick`, a large cluster gets no prediction and no progress, which can take seconds.

    `is_thrifty` is deprecated, and has no effect.
    """
    may_predict = not is_quick or not _is_large(cluster)
    steps = describe_steps(cluster, position, by_phase=by_phase, may_predict=may_predict, with_progress=with_progress)
    text, end = steps.outlook.text, steps.outlook.end
    if end is None:
        return _StepSummary(steps.last, text, False, False, False, steps.progress)
    return _StepSummary(steps.last, text, True, end.has_problems, end.is_out_of_time or end.timer_us is not None)


def describe_steps(
    cluster: Cluster,
    position: Position,
    *,
    by_phase: bool = False,
    may_predict: bool = True,
    with_progress: bool = False,
    names_users: bool = True,
    may_simulate: bool = True,
    history: History | None = None,
) -> Steps:
    """Without `may_simulate`, the outlook stays unknown if only a simulation would tell it.

    Pass the `history` at this position, with the same `by_phase`, if it is at hand.
    """
    history = history or History(cluster, position, by_phase=by_phase)
    behind = history.find_last_effective_step()
    ahead = history.find_next_step()
    unpredicted = Outlook(_MIRROR if hasattr(cluster, "mirror") else "Step to see.")
    if not may_predict and behind is None and ahead is None:
        return Steps("", unpredicted)  # without loading the state
    find_stretch = partial(_find_stretch, cluster, history.run)
    narrator = _Narrator(cluster, find_stretch, names_users)
    with store.reading(cluster.pk, position.seq) as state:
        phase = position.phase or _get_phase(state)
        cycle, others = _describe_last(narrator, state, behind[1], phase) if behind else ("", "")
        if behind:
            others = join_sentences(others, describe_launches(cluster, history.run, behind[1].events))
        if behind and behind[1].end.order > history.here.order and state.open_cycle is None:
            outlook = Outlook("Finish this step.")
        elif ahead is not None:
            outlook = _describe_recorded(narrator, state, ahead, phase, by_phase)
        elif history.is_undone:
            outlook = Outlook("These steps were undone. Step goes to the latest state.")
        elif hasattr(cluster, "mirror") or not may_predict:
            outlook = unpredicted
        else:
            outlook = _predict_step(cluster, state, phase, by_phase, may_simulate)
        number = state.open_cycle.number if state.open_cycle else _find_cycle(behind[1].events if behind else ())
    steps = Steps(join_sentences(cycle, others), outlook, cycle=number if cycle else None, besides_cycle=others)
    if behind:
        steps = steps._replace(is_own_cycle=any(map(_ends_own_cycle, behind[1].events)), is_edit=bool(behind[1].edit))
    if outlook.end or not (with_progress and may_predict) or behind is None:
        return steps
    with reading_lives(cluster, position.seq, history.run) as lives:
        return steps._replace(progress=describe_progress(lives, history.run.seq))


def _find_cycle(events: Sequence[Event]) -> int | None:
    return next((event.happening.number for event in events if isinstance(event.happening, CycleFinished)), None)


def _ends_own_cycle(event: Event) -> bool:
    observation = event.happening.observation if isinstance(event.happening, CycleFinished) else None
    return observation is not None and observation.scheduler is not None


def _find_stretch(cluster: Cluster, run: RecordedRun, pod: str, seq: int) -> Stretch | None:
    with reading_lives(cluster, run.seq, run) as lives:
        return lives.find_stretch(pod, seq)


def _is_large(cluster: Cluster) -> bool:
    return any(model.objects.filter(cluster=cluster)[_MAX_QUICK_ROWS:].exists() for model in (Pod, Node, KubeObject))


def find_next_pod(cluster: Cluster, seq: int) -> str | None:
    """Return the pod whose cycle the step after event `seq` begins, or None if that step is of another kind."""
    history = History(cluster, Position(seq))
    ahead = history.find_next_step()
    with store.reading(cluster.pk, seq) as state:
        if state.open_cycle is not None:
            return None
        if ahead is not None:
            return _find_popped_pod(ahead)
        head = None if history.is_undone or hasattr(cluster, "mirror") else state.queue.head()
        return head.key if head else None


def _find_popped_pod(step: Step) -> str | None:
    for place, event in enumerate(step.events):
        change = event.happening
        if isinstance(change, CycleStarted) or (isinstance(change, CycleFinished) and not place):
            return change.pod
    return None


def describe_finished_run(cluster: Cluster) -> str:
    """Return how things stand if nothing is left to step, or else ""."""
    cluster = Cluster.objects.get(pk=cluster.pk)
    with store.reading(cluster.pk, cluster.seq) as state:
        outlook = _predict_step(cluster, state, _get_phase(state), by_phase=False)
    return outlook.text if outlook.end else ""


def load_refused_steps(cluster: Cluster, after_seq: int) -> list[ScenarioStepPlayed]:
    rows = EventRow.objects.filter(cluster=cluster, seq__gt=after_seq, kind="ScenarioStepPlayed").order_by("seq")
    payloads = rows.values_list("payload", flat=True).iterator()
    return [msgspec.convert(payload, ScenarioStepPlayed) for payload in payloads if payload.get("refused")]


def _get_phase(state: Simulation) -> str:
    if state.open_cycle is None:
        return ""
    return state.open_cycle.phase or "Pop"


def _describe_last(narrator: _Narrator, state: Simulation, step: Step, phase: str) -> tuple[str, str]:
    """Return what the step's cycle did, if it has one, and what else happened."""
    if step.edit:
        return "", _describe_edit(narrator, step.edit)
    if state.open_cycle is not None:
        return f"{phase} for `{state.open_cycle.pod.key}`.", " ".join(describe_carried_edits(step.events))
    return split_description(step.events, find_stretch=narrator.find_stretch)


def _describe_edit(narrator: _Narrator, events: store.EventRange) -> str:
    cluster = narrator.cluster
    number, edit = load_numbered_edit(cluster, events.after + 1)
    change = describe_edit(cluster, edit)
    subject = f": `{change.subject}`" if change.subject else ""
    sentences = [f"Edit {number}. {change.action}{subject}."]
    if edit.replaced_seq:
        sentences.append(f"{narrator.name_actor(edit.first_seq - 1)} went back to make it.")
        sentences += describe_carried_edits(store.events_between(cluster.pk, *events))
    return " ".join(sentences)


def _describe_recorded(narrator: _Narrator, state: Simulation, step: Step, phase: str, by_phase: bool) -> Outlook:
    if step.edit:
        return Outlook(_describe_edit(narrator, step.edit))
    if state.open_cycle is not None:
        return Outlook(_describe_open_cycle(state, phase, by_phase))
    if not step.events:
        return Outlook("The rest of the cluster is loaded.")
    if pod := _find_popped_pod(step):
        return _describe_pop(state, pod, by_phase)
    return _describe_wait(state, step.events, narrator.find_stretch)


def _predict_step(
    cluster: Cluster, state: Simulation, phase: str, by_phase: bool, may_simulate: bool = True
) -> Outlook:
    if state.open_cycle is not None:
        return Outlook(_describe_open_cycle(state, phase, by_phase))
    if (head := state.queue.head()) is not None:
        return _describe_pop(state, head.key, by_phase)
    key = cluster.pk, cluster.created, state.seq
    if not may_simulate:
        return _outlooks.get(key) or Outlook()
    return _outlooks.get_or_create(key, lambda: _predict_wait(cluster, state))


def _predict_wait(cluster: Cluster, state: Simulation) -> Outlook:
    load_facts = partial(load_snapshot_facts, cluster.pk)
    failures = recall_failures(cluster.pk, state.seq)
    if not has_ended(cluster, state.seq) and (events := preview_change(state, failures, load_facts)):
        fold = cache(lambda: Lives(state, events))
        return _describe_wait(state, events, lambda pod, seq: fold().find_stretch(pod, seq))
    return Outlook(end=describe_run_end(cluster, state, failures))


def _describe_open_cycle(state: Simulation, phase: str, by_phase: bool) -> str:
    cycle = state.cycle_for_open()
    if not by_phase:
        return f"Finish scheduling `{cycle.pod.key}`."
    coming = find_next_phase(phase, cycle, MAIN_PHASES)
    last = "Bind" if len(cycle.feasible) else "PostFilter"
    return f"{coming or last} for `{cycle.pod.key}`."


def _describe_pop(state: Simulation, pod: str, by_phase: bool) -> Outlook:
    action = f"{'Pop' if by_phase and state.queued(pod) else 'Schedule'} `{pod}`"
    head = state.queue.head()
    if head is None or head.key != pod:  # a real scheduler's choice
        return Outlook(f"{action}.", brief=f"`{pod}`.")
    if head.place != ACTIVE:
        early = "before its backoff ends, because ActiveQ is empty"
        return Outlook(f"{action} {early}.", brief=f"`{pod}`, {early}.")
    if len(state.queue.active) == 1:
        return Outlook(f"{action}.", brief=f"`{pod}`, the only pod in ActiveQ.")
    second = state.queue.list_queue(ACTIVE, 2)[1]
    reason = "has the highest priority" if head.pod.priority > second.pod.priority else "is first in the queue"
    return Outlook(f"{action}, because {explain_first_place(state)}.", brief=f"`{pod}`, which {reason}.")


def _describe_wait(state: Simulation, events: Sequence[Event], find_stretch: FindStretch) -> Outlook:
    text = describe_events(events, find_stretch=find_stretch)
    wait_us = events[-1].at_us - state.now_us
    return Outlook(text, wait_us if wait_us >= NOTABLE_WAIT_US else 0)


def format_wait(wait_us: int) -> str:
    """Round a wait up, as the queue's cards do: to a tenth of a second below ten seconds, and else to a second."""
    if wait_us < 10 * SECOND_US:
        return f"{math.ceil(wait_us * 10 / SECOND_US) / 10:g}s"
    return age(math.ceil(wait_us / SECOND_US) * SECOND_US)
