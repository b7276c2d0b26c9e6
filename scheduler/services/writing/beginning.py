"""Decides how a new stored cluster begins, whoever creates it."""

import time
from collections.abc import Collection
from typing import Any

import msgspec

from scheduler.engine.clock import SECOND_US
from scheduler.engine.events import Event
from scheduler.engine.settings import Settings
from scheduler.engine.simulation.simulation import Simulation


def create_simulation(
    name: str,
    seed: int = 1,
    start_us: int | None = None,
    configuration: dict[str, Any] | None = None,
    settings: Settings | None = None,
    own_schedulers: Collection[str] = (),
    *,
    is_empty: bool = True,
) -> tuple[Simulation, list[Event]]:
    """Return a new cluster's simulation and its first event. Raises `Invalid`.

    An empty cluster has no snapshot to preserve, so its controllers are on. It has keyed draws unless `settings` turns
    them off.
    """
    now = int(time.time()) * SECOND_US if start_us is None else start_us  # backoff ends on whole seconds
    settings = settings or Settings()
    if is_empty:
        settings = msgspec.structs.replace(settings, controllers=True, keyed_draws=settings.keyed_draws is not False)
    if own_schedulers:
        settings = settings.replace_own_schedulers(own_schedulers)
    return Simulation.create(name, seed, now, configuration, settings)
