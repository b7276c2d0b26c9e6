"""Specimens for the page of patterns: the charts of the queues and the form of a profile."""

from itertools import accumulate
from typing import Any

import numpy as np

from dashboard.build.lane_chart import lane_chart
from dashboard.build.lane_counts import LaneCounts
from dashboard.build.way_chart import Stay, way_chart
from dashboard.profiles.arguments import groups_of
from dashboard.profiles.presets import STRATEGY, presets
from dashboard.text import SECOND_US
from scheduler.engine.profile import Profiles

SECONDS = (0, 4, 8, 12, 30, 34, 40)
COUNTS = (
    (1, 1, 1, 1, 0, 1, 0),
    (16, 10, 4, 0, 0, 3, 0),
    (0, 0, 2, 2, 6, 3, 0),
    (0, 3, 5, 7, 3, 3, 4),
    (2, 2, 2, 2, 2, 1, 1),
)
PLACES = ("gated", "active", "in_flight", "unschedulable", "backoff", "active", "in_flight", "bound")
LENGTHS_US = (20_000_000, 120_000, 10_000, 400_000, 1_500_000, 30_000, 10_000, 0)


def drawn() -> dict[str, Any]:
    log = LaneCounts(np.arange(1, len(SECONDS) + 1) * 20, np.array(SECONDS) * SECOND_US, np.array(COUNTS))
    timed, moved = (lane_chart(log, 0, 60 * SECOND_US, by_time=by_time) for by_time in (True, False))
    stays = list(map(Stay, PLACES, range(1, len(PLACES) + 1), accumulate(LENGTHS_US, initial=0), LENGTHS_US))
    fit = next(one for one in groups_of(Profiles.default().first, 0) if one.plugin == "NodeResourcesFit")
    fit.fill({f"0-{STRATEGY}.type": "MostAllocated", f"0-{STRATEGY}.resources": "cpu=200"})
    return {
        "lane_charts": [
            ("by time", "time", timed),
            ("by move", "moves", moved),
            ("as a table", "table", moved),
            ("before any pod", "time", None),
        ],
        "way_charts": [("placed at its second attempt", way_chart(stays, 0)), ("waiting", way_chart(stays[1:4], 0))],
        "presets": presets(),
        "arguments": fit.arguments[:3],
    }
