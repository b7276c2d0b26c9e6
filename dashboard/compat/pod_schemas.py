"""The shapes of a pod's released JSON routes."""

from typing import NotRequired, TypedDict

from dashboard.cycles.schemas import PreemptionView
from dashboard.pods.schemas import ConflictView, Form, FreeChart, Versus, WhyAttempt, WhyReason, WhyResource


class NodeResource(TypedDict):
    """A resource's requested amount, and its free and allocatable amounts per node. `free` is 0 if overcommitted."""

    name: str
    asked: int
    free: list[int]
    allocatable: list[int]


class WhyNodes(TypedDict):
    """The per-node results of an attempt as parallel lists: best nodes first, then those with the smallest shortfall.

    `verdicts` are 0 (feasible), 1 (rejected) or 2 (not evaluated). `of` holds each node's indices into `reasons`, in
    filter order. `before` holds the same for the previous attempt: null if unchanged, [-1] if the node is new.
    `distance` is the sum of the missing resource fractions, plus 1 for each other failing filter. `kept` names the
    nominated pods for which each node's capacity is reserved, or is null if there are none.
    """

    names: list[str]
    zones: list[str]
    types: list[str]
    verdicts: list[int]
    totals: list[int | None] | None
    reasons: list[list[str]]  # [plugin, reason]
    summaries: list[str]  # of each reason
    insufficient: list[str]  # for each reason, the resource column that shows it, or ""
    of: list[list[int]]
    before: list[list[int] | None] | None
    distance: list[float]
    kept: list[str] | None
    resources: list[NodeResource]


class RequestLine(TypedDict):
    """A row of a pod's request breakdown. `amounts` maps resources to text, and `state` is "decides", "total" or ""."""

    part: str
    note: str
    amounts: dict[str, str]
    state: str


class Demand(TypedDict):
    """A described scheduling constraint. If `must` is true, a node that violates it is rejected, not just
    scored lower.
    """

    plugin: str
    must: bool
    text: str


class HistoryLine(TypedDict):
    seq: int
    at_us: int
    text: str
    detail: str
    cycle: int | None


class DiagnosisLine(TypedDict):
    label: str
    text: str


class Why(TypedDict):
    """The content of a pod's page as JSON. `sentence` is the headline and `detail` expands on
    it. Names are in backticks.
    """

    pod: str
    seq: int
    status: str
    sentence: str
    detail: str
    now: str  # what an attempt would find now, "" for nothing new
    facts: list[str]
    attempts: list[WhyAttempt]
    attempt: int | None
    cycle: int | None
    messages: dict[Form, str]
    resources: list[WhyResource]
    free: FreeChart | None
    reasons: list[WhyReason]
    nodes: WhyNodes | None
    preemption: PreemptionView | None
    popped_seq: int | None
    popped_us: int | None
    request: list[RequestLine]
    demands: list[Demand]
    history: list[HistoryLine]
    reason: str  # why the pod is not running, or ""
    owner: str  # the top-level controller as Kind/name, or ""
    diagnosis: list[DiagnosisLine]
    conflict: ConflictView | None
    versus: NotRequired[Versus]
