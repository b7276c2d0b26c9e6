"""A waterfall chart that shows how each plugin contributes to the score difference between two nodes."""

import math
from typing import NamedTuple

from dashboard.common.score_scale import find_dominant
from dashboard.pods.schemas import Versus
from scheduler.engine.explain.placement import format_signed

FULL = 100.0
"""The chart's full width, in percent."""
LEAST = 0.5
"""The minimum width of a bar in percent, so that it stays visible."""
CSS_CLASSES = {"total": "waterfall-total", "more": "waterfall-more", "less": "waterfall-less"}
MARGIN = 0.25
"""The space left below the lowest total, as a fraction of the range. The axis is truncated to show small
differences.
"""


class Bar(NamedTuple):
    """A bar of the waterfall chart. `x` and `width` are percentages, and `kind` is "total", "more" or "less"."""

    label: str
    text: str
    x: float
    width: float
    kind: str

    @property
    def css_class(self) -> str:
        return CSS_CLASSES[self.kind]


class Waterfall(NamedTuple):
    """The bars of a waterfall chart. `least` is the score at which its axis starts.

    `shortened` names the plugins whose bars are not to scale, because they would flatten the others.
    """

    bars: list[Bar]
    least: int
    shortened: tuple[str, ...] = ()


class Step(NamedTuple):
    label: str
    text: str
    start: int
    end: int
    kind: str


def build_waterfall(found: Versus | None) -> Waterfall | None:
    """Build the chart for a node comparison, omitting plugins with equal scores. Return None if no plugin differs."""
    if found is None or not any(one["points"] for one in found["parts"]):
        return None
    lengths = _shorten_dominant(found)
    steps = _list_steps(found, lengths)
    ends = [end for step in steps for end in (step.start, step.end) if step.kind != "total"]
    span = max(max(ends) - min(ends), 1)
    least = max(0, min(ends) - math.ceil(span * MARGIN))
    scale = FULL / (max(ends) - least)
    return Waterfall([_build_bar(step, least, scale) for step in steps], least, tuple(lengths))


def _shorten_dominant(found: Versus) -> dict[str, int]:
    """Return the points to draw for each plugin whose weight dwarfs the other differences: twice their sum."""
    dominant = find_dominant({one["algorithm"]: one["weight"] for one in found["parts"]})
    points = {one["algorithm"]: one["points"] for one in found["parts"] if one["points"]}
    length = 2 * sum(abs(value) for name, value in points.items() if name not in dominant)
    return {name: length if points[name] > 0 else -length for name in dominant if 0 < length < abs(points.get(name, 0))}


def _list_steps(found: Versus, lengths: dict[str, int]) -> list[Step]:
    """Return the chart's steps: the other node's total, plugin differences in descending
    order, then the chosen total.
    """
    total = sum(one["there"] * one["weight"] for one in found["parts"])
    steps, end = [Step(found["there"], str(total), 0, total, "total")], total
    for one in sorted(found["parts"], key=lambda one: -one["points"]):
        if points := one["points"]:
            kind = "more" if points > 0 else "less"
            start, end = end, end + lengths.get(one["algorithm"], points)
            steps.append(Step(one["algorithm"], format_signed(points), start, end, kind))
            total += points
    return [*steps, Step(found["here"], str(total), 0, end, "total")]


def _build_bar(step: Step, least: int, scale: float) -> Bar:
    low, high = (least if step.kind == "total" else min(step.start, step.end)), max(step.start, step.end)
    width = max((high - low) * scale, LEAST)
    return Bar(step.label, step.text, min((low - least) * scale, FULL - width), width, step.kind)
