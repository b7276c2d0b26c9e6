"""Keeps a run's readings, and takes their means and peak over a period."""

from array import array
from collections.abc import Sequence
from itertools import pairwise

import numpy as np

from scheduler.what_if.over_time.meter import Reading

_POINTS = 100
_INSTANT_US = 1000
"""Simultaneous steps are microseconds apart, so a state that lasts less than this is no peak."""


class Timeline:
    """Each reading holds until the next, and the last one for ever. Times count from the start of the period."""

    def __init__(self, reading: Reading) -> None:
        self.last = reading
        self._times_us, self._values = array("q", [0]), array("d", reading)

    @property
    def last_change_us(self) -> int:
        return self._times_us[-1]

    def record(self, at_us: int, reading: Reading) -> None:
        if reading != self.last:
            self.last = reading
            self._times_us.append(max(at_us, 0))
            self._values.extend(reading)

    def find_peak_nodes(self, end_us: int) -> float:
        nodes = np.asarray(self._values)[:: len(Reading._fields)]
        lengths_us = np.diff(np.minimum(self._times_us, end_us), append=end_us)
        return float(nodes[lengths_us >= _INSTANT_US].max(initial=0))

    def list_means(self, end_us: int, parts: int = _POINTS) -> list[Reading]:
        """Return the time-weighted means of equal parts of the period."""
        edges_us = [end_us * part // parts for part in range(parts + 1)]
        times_us = np.asarray(self._times_us)
        values = np.asarray(self._values).reshape(len(times_us), -1)
        means = []
        for from_us, to_us in pairwise(edges_us):
            first, last = np.searchsorted(times_us, [from_us, to_us], "right")
            lengths_us = np.diff(times_us[first:last], prepend=from_us, append=to_us)
            means.append(Reading(*(lengths_us @ values[first - 1 : last] / (to_us - from_us)).tolist()))
        return means


def extend_means(values: Sequence[float], seconds: int, to_seconds: int) -> list[float]:
    """Return as many means over a longer period. `values` has the means over `seconds`, and then the final value."""
    *means, final = values
    sums = np.cumsum([0, *means]) * seconds / len(means)
    edges = np.linspace(0, to_seconds, len(means) + 1)
    totals = np.interp(edges, np.linspace(0, seconds, len(sums)), sums) + final * np.maximum(edges - seconds, 0)
    return list(map(float, np.diff(totals) / np.diff(edges)))
