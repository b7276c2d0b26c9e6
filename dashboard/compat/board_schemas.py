"""JSON shapes of `state.json` and of the `news` messages that update it."""

from typing import Literal, NotRequired, TypedDict

from dashboard.board.schemas import ClusterState
from dashboard.clusters.schemas import Mark
from dashboard.compat.tile_schemas import ClusterTotals, ClusterView, Tile
from dashboard.cycles.schemas import CycleView, RowsView
from dashboard.queue.schemas import Lane


class BoardState(TypedDict):
    cluster: ClusterState
    lanes: list[Lane]
    cycle: CycleView | None  # the open cycle, else the last one
    step_rows: NotRequired[RowsView | None]  # None if the last step belongs to the cycle, which has its own
    map: ClusterView
    marks: list[Mark]  # the newest `MARK_LIMIT`


class GroupUpdate(TypedDict):
    """Updated totals of a zone's node tiles.

    `tiles` is present if nodes were added or removed, and the message's groups then replace all existing groups.
    """

    name: str
    count: int
    cpu: float
    memory: float
    tiles: NotRequired[list[Tile]]


class MapUpdate(ClusterTotals):
    """An incremental update to the board's node map. `tiles` holds the full tiles of the nodes that changed.

    `verdicts` lists nodes where only the cycle's result changed, as [name, verdict or None, "lead" | "tie" | ""].
    """

    groups: list[GroupUpdate]
    tiles: list[Tile]
    verdicts: list[list[str | None]]


class StateUpdate(TypedDict):
    """An incremental update to a `BoardState`. Absent keys are unchanged."""

    cluster: ClusterState  # `can_write` is always False here; the page keeps its own value
    lanes: NotRequired[list[Lane]]  # the lanes that changed, each whole
    cycle: NotRequired[CycleView | None]
    step_rows: NotRequired[RowsView | None]
    map: NotRequired[MapUpdate]
    marks: NotRequired[list[Mark]]  # new ones, oldest first; keep the newest MARK_LIMIT (400)


class UpdateMessage(TypedDict):
    """A WebSocket message with state changes.

    The browser applies it only if `from_seq` is the event that the page shows. Otherwise it fetches `state.json`.
    """

    type: Literal["news"]
    from_seq: int
    seq: int
    state: StateUpdate
