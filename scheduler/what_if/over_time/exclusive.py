"""Finds the workloads whose pods only some of the compared profiles place, and puts them in the heading."""

from collections import Counter
from collections.abc import Mapping, Sequence

from scheduler.engine.formatting import join_words, list_some
from scheduler.what_if.over_time.recommendation import list_risks
from scheduler.what_if.result import Side


def mention_exclusive_pods(
    summary: str, chosen: Side, sides: Sequence[Side], waiting: Mapping[str, Counter[str]]
) -> str:
    """Return the summary with what one side places and another mostly does not. The first side is the current one.

    `waiting` has, by the side's name, in how many runs each workload ends with a Pending pod.
    """
    outcome, _, rest = summary.partition(": ")
    current, rivals = sides[0], [side for side in sides if side is not chosen]
    for rival in rivals:
        if gains := _name_gains(rival, chosen, waiting):
            choice = "keep the current profile" if rival is current else f"use {rival.title}"
            risks = join_words(list_risks(rival, chosen))
            return f"{outcome}, or {choice}, which places {gains}{risks and f' but {risks}'}: {rest}"
    for rival in rivals:
        if current in (rival, chosen) and (gains := _name_gains(chosen, rival, waiting)):
            other = "the current profile" if rival is current else rival.title
            return f"{outcome}, which unlike {other} places {gains}: {rest}"
    return summary


def _name_gains(side: Side, other: Side, waiting: Mapping[str, Counter[str]]) -> str:
    """The number of unplaced pods has to fall too, or one pod only takes the place of another."""
    own, stuck, runs = waiting[side.name], waiting[other.name], len(side.metrics["never_placed"])
    gains = sorted(name for name in stuck if stuck[name] - own[name] > runs / 2)
    if not gains or sum(side.metrics["never_placed"]) >= sum(other.metrics["never_placed"]):
        return ""
    placed, against = runs - max(own[name] for name in gains), runs - min(stuck[name] for name in gains)
    share = f" (in {placed} of {runs} runs, against {against})" if placed < runs or against else ""
    return f"{list_some(gains, 1)}{share}"
