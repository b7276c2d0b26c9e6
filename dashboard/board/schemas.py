"""JSON shapes of the board and of its WebSocket updates. Times are virtual microseconds unless named `_ms`."""

from typing import Any, Literal, NotRequired, TypedDict

from dashboard.cycles.schemas import AlgorithmState, CycleView, Phase, Task
from dashboard.nodes.schemas import ClusterView, Tile
from dashboard.queue.schemas import Lane


class Until(TypedDict):
    """A condition that is to stop the run, as `until …`. `missing`: how far it still is, "" if that is not counted."""

    aim: str
    missing: str
    at_us: int | None  # of a moment: `missing` is what the clock still has to go


class Foreign(TypedDict):
    """Pods that wait for a scheduler that has no profile here. `pods`: the first of them, as namespace/name."""

    scheduler: str
    count: int
    pods: list[str]


class ClusterState(TypedDict):
    name: str
    seq: int
    head_seq: int  # newest event of the log; seq < head_seq means the page shows the past
    now_us: int  # of the present: the time that has passed since the newest event of a run at a speed, too
    start_us: int
    next_timer_us: int | None  # when the virtual clock's next job would change anything
    wanted: Literal["paused", "running"]
    wanted_reason: str  # why a run stopped by itself, "" otherwise
    until: list[Until]  # of a run that goes; any of them stops it
    speed: float
    rate: float  # virtual seconds a real second now: the speed, or more while a run below 1 waits
    kube_version: str
    version_note: str
    profiles: list[str]
    node_count: int
    pod_count: int
    pods_foreign: int  # Pending, and of a scheduler that has no profile here: in no queue
    foreign: list[Foreign]  # the same by scheduler, those with most pods first; at most 5
    can_write: bool
    executor: Literal["celery", "in_process"]  # where Map and Reduce run


class AnswerGroup(TypedDict):
    """Nodes that refuse the pod alike. `more`: reasons of other plugins, parallel to `nodes`; [] where not counted."""

    plugin: str
    word: str  # of the first reason, for a tile: "taint", "cpu"
    own: int  # reasons of this plugin
    reason: str
    nodes: list[str]
    more: list[int]


class Answers(TypedDict):
    pod: str
    seq: int  # the event that this is the answer at
    node_count: int
    feasible: int  # nodes that would take it; all that `refused` does not name
    error: str  # why nobody can answer, "" otherwise
    because: str  # the cause, as the pod's page tells it, where no node would take it; "" otherwise
    refused: list[AnswerGroup]


class Mark(TypedDict):
    """An event on the timeline."""

    seq: int
    at_us: int
    track: Literal["events", "cycles", "moves"]
    sign: Literal[
        "placed",
        "refused",
        "preemption",
        "node",
        "object",
        "move",
        "profile",
        "error",
        "scenario",
        "controller",
        "held",  # a controller found that a subset takes no more pods
        "back",  # or that it takes pods again
        "undo",
        "gap",
    ]
    title: str
    cycle: NotRequired[int]
    to_seq: NotRequired[int]  # of an undo: what came after this event until the undo counts no more


class BoardState(TypedDict):
    cluster: ClusterState
    lanes: list[Lane]
    cycle: CycleView | None  # the open cycle, else the last one
    map: ClusterView
    marks: list[Mark]  # the newest `MARK_LIMIT`


class GroupNews(TypedDict):
    """A group's new figures. With `tiles`, nodes came or went: the groups of the message replace all groups."""

    name: str
    count: int
    cpu: float
    memory: float
    tiles: NotRequired[list[Tile]]


class MapNews(TypedDict):
    """ClusterView without what stayed the same. `tiles`: nodes that changed, whole, by name.

    `verdicts`: nodes of which only the cycle's word changed: [name, verdict or None, "lead" | "tie" | ""].
    """

    node_count: int
    pods_bound: int
    pods_waiting: int
    cpu: float
    memory: float
    extra: float | None
    extra_name: str
    largest_free: dict[str, Any]
    groups: list[GroupNews]
    tiles: list[Tile]
    verdicts: list[list[str | None]]


class StateNews(TypedDict):
    """What changed of a BoardState. An absent part stayed as it was."""

    cluster: ClusterState  # `can_write` is the page's own business: it is always False here
    lanes: NotRequired[list[Lane]]  # the lanes that changed, each whole
    cycle: NotRequired[CycleView | None]
    map: NotRequired[MapNews]
    marks: NotRequired[list[Mark]]  # new ones, oldest first; keep the newest MARK_LIMIT (400)


class News(TypedDict):
    """Server → browser. Apply only if `from_seq` is the seq the page holds; otherwise fetch `state.json`."""

    type: Literal["news"]
    from_seq: int
    seq: int
    state: StateNews


class Hello(TypedDict):
    """Server → browser, first message: fetch `state.json` if the page holds another seq.

    Browser → server: {"type": "ack"} after painting each frame; {"type": "ack", "seq": n} after having fetched state.
    """

    type: Literal["hello"]
    seq: int


class AlgorithmProgress(TypedDict):
    name: str
    state: AlgorithmState
    worker: str


class Progress(TypedDict):
    """Server → browser, not part of the log: a cycle on its way through the workers. May be dropped."""

    type: Literal["progress"]
    cycle: int
    phase: str
    phases: list[Phase]
    algorithms: list[AlgorithmProgress]  # only those that score this pod: match them by name
    # {"rows": [first, last], "raw": [[…] per algorithm]} or {"algorithm": i, "normalized": […]}; algorithm indexes the
    # list above, rows count the feasible nodes in the order found (as CycleView.rows before totals exist)
    cells: list[dict[str, Any]]
    tasks: list[Task]
