"""The demo `tour`, after its first step."""

import pytest

from scheduler import services
from scheduler.services.loading.imports import DEMOS


@pytest.fixture
def tour():
    tour = DEMOS["tour"]()
    services.take_step(tour.pk)
    tour.refresh_from_db()
    return tour
