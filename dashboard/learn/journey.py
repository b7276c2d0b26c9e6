"""Follows a lesson's pod through the scheduling queues, as frames for the lesson's page and the tour."""

from typing import TypedDict

from dashboard.clusters.presenters.timeline import QUEUES
from dashboard.learn.lesson import Lesson
from dashboard.learn.play import MAX_TIMERS, create_simulation, wait_for_changes
from dashboard.queue.presenters.cards import card
from dashboard.queue.presenters.flow import flow
from dashboard.queue.schemas import Card, Flow
from scheduler.engine.events import CycleFinished, PodMoved
from scheduler.engine.explain.causes import describe_cause
from scheduler.engine.queue.entry import BACKOFF, UNSCHEDULABLE
from scheduler.engine.simulation.driver import Budget, Driver
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.moves import BOUND, GONE
from scheduler.selectors.cache import LRUCache

CACHE_SIZE, MAX_FRAMES = 16, 30


class Frame(TypedDict):
    """The queues after one step. `card` is the pod's, or None once it has left them."""

    now_us: int
    place: str
    card: Card | None
    flow: Flow
    sentence: str


_journeys: LRUCache[str, list[Frame]] = LRUCache(CACHE_SIZE)


def load_journey(lesson: Lesson) -> list[Frame]:
    """Return the lesson's frames, or none if it names no pod. The result is cached, so do not modify it."""
    if not lesson.head.pod:
        return []
    return _journeys.get_or_create(lesson.digest, lambda: _trace_journey(lesson))


def _trace_journey(lesson: Lesson) -> list[Frame]:
    """Return the first state and each one in which the pod has moved, including the end of its last backoff."""
    simulation, key = create_simulation(lesson, lesson.objects), lesson.head.pod

    def wait(simulation: Simulation) -> int | None:
        return simulation.next_timer_us if frames[-1]["place"] == BACKOFF else wait_for_changes(simulation)

    frames = [_build_frame(simulation, key, "")]
    for events in Driver(simulation, wait=wait).iterate_steps(lambda: len(frames) >= MAX_FRAMES, Budget(MAX_TIMERS)):
        own = [
            event.happening
            for event in events
            if isinstance(event.happening, PodMoved | CycleFinished) and event.happening.pod == key
        ]
        if own:
            frames.append(_build_frame(simulation, key, own[-1].cause if isinstance(own[-1], PodMoved) else ""))
    if frames[-1]["place"] == UNSCHEDULABLE and simulation.now_us > frames[-1]["now_us"]:
        frames.append(
            _build_frame(simulation, key, "") | {"sentence": f"No event helps `{key}`, so it stays in Unschedulable."}
        )
    return frames


def _build_frame(simulation: Simulation, key: str, cause: str) -> Frame:
    queued, pod = simulation.queued(key), simulation.pod(key)
    if queued:
        place, queue = queued.place, QUEUES[queued.place]
        sentence = (
            f"`{key}` moves to {queue}: {describe_cause(cause) or cause}." if cause else f"`{key}` waits in {queue}."
        )
    elif pod and pod.node_name:
        place, sentence = BOUND, f"`{key}` is scheduled to `{pod.node_name}`."
    else:
        place, sentence = GONE, f"`{key}` is in no queue."
    shown = card(simulation, queued, None) if queued else None
    return {"now_us": simulation.now_us, "place": place, "card": shown, "flow": flow(simulation), "sentence": sentence}
