"""Finds the plugins whose weight, such as 10,000, would flatten a chart of scores."""

from collections.abc import Mapping

from scheduler.engine.framework import MAX_NODE_SCORE


def find_dominant(weights: Mapping[str, int]) -> list[str]:
    """Return the plugins of which one point outweighs all points of the lighter plugins."""
    lighter = 0
    for least in sorted(weights.values()):
        if lighter and least > lighter * MAX_NODE_SCORE:
            return [name for name, weight in weights.items() if weight >= least]
        lighter += least
    return []
