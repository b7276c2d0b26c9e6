"""Knows whether the current request may see sensitive values, and gives it the state that it may read."""

from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from contextvars import ContextVar
from dataclasses import dataclass
from typing import cast
from weakref import WeakKeyDictionary

from scheduler.engine.objects import Pod, decode
from scheduler.engine.objects.base import Manifest
from scheduler.engine.objects.sensitive_values import mask_copy
from scheduler.engine.simulation.masking import Masker
from scheduler.engine.simulation.simulation import Simulation

_may_view: ContextVar[Callable[[], bool]] = ContextVar("may_view_values", default=lambda: True)


@dataclass
class _View:
    """The masked copy of a state at event `seq`. It is None if that state has nothing to mask."""

    seq: int = -1
    masked: Simulation | None = None


_views: WeakKeyDictionary[Simulation, _View] = WeakKeyDictionary()


@contextmanager
def limit_values(may_view: Callable[[], bool]) -> Iterator[None]:
    """Within the block, mask the states that are read unless `may_view` returns true at that moment."""
    token = _may_view.set(may_view)
    try:
        yield
    finally:
        _may_view.reset(token)


def reveal_values() -> AbstractContextManager[None]:
    """Within the block, read the real values whoever asks. Nothing that depends on them may reach the response."""
    return limit_values(lambda: True)


def are_values_hidden() -> bool:
    return not _may_view.get()()


def select_visible(state: Simulation) -> Simulation:
    """Return a borrowed state as the current request may see it. The result is valid until that state changes."""
    if not are_values_hidden():
        return state
    view = _views.setdefault(state, _View())
    if view.seq != state.seq:
        masked = Masker().mask_state(state)
        view.seq = state.seq
        view.masked = None if masked is state else masked  # a reference to the key would keep it alive
    return view.masked or state


def decode_visible_pod(manifest: Manifest) -> Pod:
    """Decode a row's manifest with the status that the current request may see. Plugins read the real annotations."""
    if are_values_hidden():
        manifest = manifest | mask_copy({"status": manifest.get("status")})
    return cast(Pod, decode("Pod", manifest))
