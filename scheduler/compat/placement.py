"""Deprecated: sentences that `scheduler.engine.explain.placement.describe_lead` has replaced."""

from scheduler.engine.cycle.scores import Scores
from scheduler.engine.explain.placement import find_deciding_plugins, find_runners_up
from scheduler.engine.formatting import count, join_words


def describe_runner_up(names: list[str], scores: Scores) -> str:
    """Format the second-highest total score and its nodes in parentheses, or "". `names` are the feasible nodes."""
    places = find_runners_up(scores)
    if not len(places):
        return ""
    where = f"`{names[places[0]]}`" if len(places) == 1 else count(len(places), "node")
    return f" (next best {scores.totals[places[0]]} on {where})"


def describe_deciding_plugins(scores: Scores) -> str:
    """Name each plugin without which another node would win. The winner must not be tied."""
    weighted = {name: scores.weighted(name) for name in scores.normalized}
    trailing = find_deciding_plugins(scores.totals, scores.winner, weighted)
    if names := [name for name, points in trailing.items() if points]:
        return f"Deciding plugin{'s' if len(names) > 1 else ''}: {join_words(names)}"
    return f"Without {join_words(list(trailing), 'or')}, it would be a tie" if trailing else "No single plugin decides"
