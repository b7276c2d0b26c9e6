"""Lays out one metric over time, with a line for each compared profile."""

import math
from collections.abc import Sequence

from scheduler.engine.clock import SECOND_US
from scheduler.engine.formatting import age
from scheduler.reports.charts.chart import LINE, Box, Chart, Label, Stroke
from scheduler.reports.tables import Table
from scheduler.what_if.result import OverTime, Side

STROKES = (
    *(Stroke("bar"), Stroke("ink-2", (12, 2)), Stroke("ink", (6, 4)), Stroke("ink-3", (2, 3))),
    *(Stroke("ink-2", (8, 3, 2, 3)), Stroke("ink", (2, 7)), Stroke("ink-3", (9, 8)), Stroke("ink-2", (2, 2, 2, 7))),
)
"""One for each side. The dashes tell them apart, also where they coincide."""
_LEFT, _RIGHT, _TOP, _HEIGHT, _TICKS = 11, 94, 16, 170, 4


def list_strokes(sides: Sequence[Side], recommended: str) -> list[Stroke]:
    """Return each side's stroke. Only that of the recommended side has a hue."""
    pairs = zip(sides, STROKES, strict=False)
    return [stroke._replace(colour="accent") if side.name == recommended else stroke for side, stroke in pairs]


def build_series_chart(title: str, metric: str, sides: Sequence[Side], over_time: OverTime) -> Chart:
    """Return each side's mean over the seeds, and the range of the recommended side as a band."""
    chosen = next(index for index, side in enumerate(sides) if side.name == over_time.recommended)
    means, band = [side.get_series(metric).mean for side in sides], sides[chosen].get_series(metric)
    levels = _choose_levels(min(map(min, [*means, band.low])), max(map(max, [*means, band.high])))

    def find_y(value: float) -> float:
        return _TOP + _HEIGHT * (levels[-1] - value) / (levels[-1] - levels[0])

    def list_points(values: Sequence[float]) -> list[tuple[float, float]]:
        return [(_find_x(index / (len(values) - 1)), find_y(value)) for index, value in enumerate(values)]

    head = "Restarts" if over_time.restarts else "Time", *(side.title for side in sides)
    chart = Chart(_TOP + _HEIGHT + LINE + 4, Table(title, head, [], tuple(range(1, len(head)))))
    chart.add_bars([Box(_LEFT, find_y(level) - 0.5, _RIGHT - _LEFT, 1, "line") for level in levels])
    chart.labels += [Label(f"{level:,}", 0, _LEFT - 1.5, find_y(level), "end") for level in levels]
    chart.add_area([*list_points(band.high), *reversed(list_points(band.low))], "accent", is_faint=True)
    for values, stroke in zip(means, list_strokes(sides, over_time.recommended), strict=False):
        chart.add_line(list_points(values), stroke)
    for share, text in _list_moments(over_time):
        half_width = min(10, 100 - _find_x(share))
        chart.labels.append(Label(text, _find_x(share) - half_width, 2 * half_width, chart.height - LINE / 2, "middle"))
        chart.table.rows.append([text, *(f"{values[round(share * (len(values) - 1))]:,g}" for values in means)])
    return chart


def _find_x(share: float) -> float:
    return _LEFT + (_RIGHT - _LEFT) * share


def _choose_levels(low: float, high: float) -> range:
    """Return at least two round, whole numbers that enclose the values."""
    least_step = max((high - low) / _TICKS, 1)
    power = 10 ** math.floor(math.log10(least_step))
    step = next(factor * power for factor in (1, 2, 5, 10) if factor * power >= least_step)
    first = math.floor(low / step)
    return range(first * step, max(math.ceil(high / step), first + 1) * step + 1, step)


def _list_moments(over_time: OverTime) -> list[tuple[float, str]]:
    """Return the ticks of the time axis, each as a share of its length and a label."""
    if rounds := over_time.restarts:
        numbers = reversed(range(rounds, 0, -math.ceil(rounds / _TICKS)))
        return [(0, "now"), *((number / rounds, str(number)) for number in numbers)]
    seconds = over_time.run_seconds or over_time.seconds
    return [(share, age(round(share * seconds * SECOND_US))) for share in (0, 0.5, 1)]
