"""Keeps what scheduling attempts have shown about a state, for it and its forks, until the scheduler sees a change."""

from collections.abc import Hashable
from typing import Any

from scheduler.engine.state.families import Memory
from scheduler.engine.state.state import SimulationState


def recall_results(state: SimulationState, question: Hashable) -> dict[Any, Any]:
    """Return the known answers to a question, to which the caller adds. No answer may depend on a random draw."""
    cluster = state.cluster
    memory = cluster.derive(recall_results, cluster.objects, Memory(), lambda *_: Memory(), is_inherited=True)
    return memory.recall(lambda _: dict[Any, Any](), _list_inputs(state), question)


def adopt_results(state: SimulationState, other: SimulationState, question: Hashable) -> None:
    """Take over the answers that are known of `other`, if the scheduler sees exactly the same in both states."""
    known, offered = recall_results(state, question), dict(recall_results(other, question))
    if not offered.keys() <= known.keys() and _describe_whole(state) == _describe_whole(other):
        known.update(offered)


def _list_inputs(state: SimulationState) -> tuple[object, ...]:
    """Return all that an attempt's filters read besides the objects."""
    names = state.cluster.peek_snapshot().names
    return state.now_us, state.configuration, state.settings, state.nominated_pods(), names


def _describe_whole(state: SimulationState) -> tuple[object, ...]:
    """Return the objects and the other inputs. Orders count too, because they decide what a text names first."""
    objects = {kind: list(by_key.values()) for kind, by_key in state.cluster.objects.items() if by_key}
    placed = [[info.key for info in node.pods] for node in state.cluster]
    return _list_inputs(state), placed, objects
