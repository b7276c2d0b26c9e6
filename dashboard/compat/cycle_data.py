"""A cycle's scores as the released JSON routes give them."""

from copy import copy
from typing import TypedDict

from dashboard.cycles.presenters.cycle import build_score_matrix
from dashboard.cycles.presenters.map_reduce import SAMPLED_ROWS, build_map_reduce
from dashboard.cycles.presenters.scores import ScoreMatrix, pick_rows, row_order
from dashboard.cycles.presenters.today import recompute_today
from dashboard.cycles.schemas import MapReduceView, ScoreRows
from scheduler.engine.cycle.scores import select_node
from scheduler.selectors.attempts import Attempt

SEEDS = 10


class OtherDraw(TypedDict):
    """The result of the random tie-break with a different seed."""

    seed: int
    lot: int  # index into the full list of ties
    node: str


def search_scores(made: Attempt, search: str, limit: int) -> ScoreRows:
    """Return the score rows of up to `limit` nodes whose names contain `search`, regardless of their rank."""
    return search_score_rows(build_score_matrix(made), search, limit)


def redraw_tie(made: Attempt) -> list[OtherDraw]:
    """Return the node that would win the random tie-break with each of the next ten seeds,
    or [] without a tie-break.
    """
    scores = made.scores
    if scores is None or len(scores.tied) < 2 or not made.shows("Select") or made.record.observation:
        return []
    drawn: list[OtherDraw] = []
    for seed in range(made.cycle.seed + 1, made.cycle.seed + 1 + SEEDS):
        other = copy(made.cycle)
        other.seed, other.tie_choice = seed, None
        found = select_node(other, scores.raw, scores.normalized, scores.weights, scores.totals)
        drawn.append({"seed": seed, "lot": found.drawn, "node": made.feasible_names[found.winner]})
    return drawn


def build_today(attempt: Attempt, limit: int = SAMPLED_ROWS) -> MapReduceView | None:
    """Return the view of this cycle as the default version's scheduler would score it, with every column."""
    view = build_map_reduce(recompute_today(attempt), limit, "Computed in process.", every_column=True)
    if view is not None:
        view["is_choosable"] = False
    return view


def search_score_rows(scores: ScoreMatrix, search: str, limit: int) -> ScoreRows:
    """Return unbinned rows for the best `limit` nodes whose names contain `search`, with their overall ranks."""
    needle = search.casefold()
    return pick_rows(
        scores, [row for row in row_order(scores).tolist() if needle in scores.names[row].casefold()][:limit]
    )
