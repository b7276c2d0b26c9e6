"""JSON shapes of the scheduling queues, their pod cards, the moves between them and their settings."""

from typing import Literal, NotRequired, TypedDict


class Card(TypedDict):
    """The data shown on a pod's card in a scheduling queue."""

    key: str  # namespace/name
    priority: int
    attempts: int
    since_us: int  # queue timestamp: time of the last add or failure
    rank: NotRequired[int]  # 1-based, activeQ and backoffQ
    why: NotRequired[str]  # the move that brought it here, e.g. "NodeAdd · NodeResourcesFit"
    means: NotRequired[str]  # the event of `why` in plain words
    plugins: NotRequired[list[str]]  # the plugins that rejected it, the decisive one first
    reason: NotRequired[str]  # the decisive plugin's reason, with the pod's request
    wakes: NotRequired[str]  # unschedulable: the events that it waits for, e.g. "Pod/Delete and 6 more"
    backoff_start_us: NotRequired[int]
    backoff_end_us: NotRequired[int]
    flush_us: NotRequired[int]  # when the five-minute flush takes it
    gate: NotRequired[str]
    nominated_node: NotRequired[str]
    message: NotRequired[str]
    pending: NotRequired[list[str]]  # those of `plugins` that answered Pending: their Queue hint skips the backoff
    errors: NotRequired[int]  # consecutive errors: in backoffQ it lies in the heap that Pop does not take from early
    refusals: NotRequired[int]  # attempts that a plugin refused, ever: what the backoff doubles with
    first_us: NotRequired[int]  # when it first entered activeQ
    gate_plugin: NotRequired[str]
    moved_seq: NotRequired[int]  # the event that brought it here, and its time
    moved_us: NotRequired[int]
    cycle: NotRequired[int]  # in flight: its cycle, and the phase that it has reached
    phase: NotRequired[str]


LaneName = Literal["in_flight", "active", "backoff", "unschedulable", "gated"]


class Lane(TypedDict):
    name: LaneName
    count: int
    cards: list[Card]  # the first `LANE_LIMIT`; the rest by `…/lanes/<name>.json?offset=`


class FlowPlace(TypedDict):
    """A box in the queue diagram, with its current pod `count`. `name` is a queue, `new`, `bound` or `gone`."""

    name: str
    count: int


class FlowCause(TypedDict):
    cause: str
    means: str  # the cause in plain words
    hint: str
    count: int


class FlowEdge(TypedDict):
    """The number of pod moves from the queue `source` to `target`, broken down by event
    and hint, most frequent first.
    """

    source: str
    target: str
    count: int
    causes: list[FlowCause]


class Flow(TypedDict):
    seq: int
    places: list[FlowPlace]
    edges: list[FlowEdge]  # most first


class QueueRules(TypedDict):
    """The settings that govern retries and backoff. `preset` is the name of the matching preset, or ""."""

    preset: str
    hints: bool
    without_hints: dict[str, str]  # what retries a pod then, as `short` and `whole`
    pop_from_backoff: bool
    initial_backoff_us: int
    max_backoff_us: int
    leftover_flush_us: int
    max_unschedulable_us: int
    listens: dict[str, list[str]]  # the events that each plugin is registered for
    words: dict[str, str]  # what these events mean
