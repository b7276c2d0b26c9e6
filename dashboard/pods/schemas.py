"""JSON shapes of a pod's diagnosis, suggested fixes and retry history."""

from typing import Literal, TypedDict

from dashboard.cycles.schemas import FunnelStep

MovedPod = TypedDict("MovedPod", {"pod": str, "from": str, "to": str})
"""A pod that a fix moves or evicts. `to` is "" if it has no node afterwards."""

Form = Literal["1.33", "1.34", "1.37"]
"""A kube-scheduler message format: "1.33" for versions before 1.34, "1.34" for 1.34 to 1.36, "1.37" for later ones."""


class WhyResource(TypedDict):
    """A pod's request for one resource, compared with what the nodes have free.

    `asked` is in scheduler units. The formatted amounts share a unit, with `≈` before rounded values, except that
    `text` keeps its own unit if some node has enough. `usable` counts the nodes that no label, taint or cordon rules
    out, and the other figures cover only those nodes.
    """

    name: str
    asked: int
    text: str
    usable: int
    enough: int  # nodes with as much free
    largest: str  # the most that is free on one node
    node: str  # there; "" without any usable node
    whole: str  # the most that one offers in all
    total: str  # free on all together


class WhyReason(TypedDict):
    plugin: str
    reason: str
    nodes: int  # nodes rejected for this reason, whether or not it is their first
    printed: int  # the count in the scheduler's message, which has only each node's first rejection
    before: int | None  # `nodes` at the attempt before; None at the first


class FreeBar(TypedDict):
    """A bar of the free capacity histogram.

    `fits` is true if its nodes have enough for the pod. `share` is its length relative to the longest bar, from 0 to 1.
    """

    label: str
    nodes: int
    share: float
    fits: bool


class FreeChart(TypedDict):
    resource: str
    asked: str
    bars: list[FreeBar]


class Part(TypedDict):
    """One plugin's normalized scores for two compared nodes.

    `flip` is the weight of this plugin that would make the other node win, or null if there is none.
    """

    algorithm: str
    weight: int
    here: int
    there: int
    points: int
    flip: int | None


class Flipped(TypedDict):
    """The smallest change to one plugin weight that would favour the other node, and the result of simulating it."""

    algorithm: str
    before: int
    after: int
    node: str
    total: int
    tied: int
    holds: bool


class Versus(TypedDict):
    """A comparison of the chosen node (`here`) with another node (`there`).

    If the other node was rejected, `refused` lists the reasons and there are no scores to compare.
    """

    here: str
    there: str
    sentence: str
    margin: int | None
    refused: list[str]
    parts: list[Part]
    flip: Flipped | None


class WhyAttempt(TypedDict):
    attempt: int
    cycle: int
    at_us: int
    outcome: str
    node: str


class ConflictParty(TypedDict):
    """The object at the other end of a constraint. It need not exist."""

    kind: str
    namespace: str
    name: str
    role: Literal["holder", "match", "location", "source", "near-match", "missing"]
    text: str


class ConflictConstraint(TypedDict):
    plugin: str
    label: str
    rejected_nodes: int
    parties: list[ConflictParty]


class NearestNode(TypedDict):
    node: str
    lacks: list[str]


class ConflictView(TypedDict):
    """The smallest set of a pod's constraints that no node satisfies, starting with the one that keeps it off the
    nearest nodes. `further` has the other constraints that the nearest node fails.
    """

    summary: str
    text: str
    constraints: list[ConflictConstraint]
    further: list[ConflictConstraint]
    nearest: list[NearestNode]


class FunnelView(TypedDict):
    """The nodes left after each filter, with the keys of a `CycleView`. `number` is 0 for a dry run."""

    number: int
    funnel: list[FunnelStep]
    node_count: int
    evaluated: int
    feasible: int


class PlacedPod(TypedDict):
    pod: str
    node: str


class FixChange(TypedDict):
    """An object that a suggested fix changes, with a YAML diff.

    Each line of `diff` starts with " ", "-" or "+", and "@" separates hunks.
    """

    action: Literal["change", "add", "delete", "restart"]
    kind: str
    namespace: str
    name: str
    diff: list[str]


class FixReplicas(TypedDict):
    desired: int
    scheduled: int
    pending: int


class AddedNode(TypedDict):
    name: str
    autoscaler: str
    pool: str
    instance_type: str
    price: float | None  # per hour


class TriedFix(TypedDict):
    id: str
    kind: str
    outcome: Literal["fits", "unfinished", "no help"]
    title: str  # names in backticks, what decides in **
    told: str
    note: str
    rank: list[float]  # compared part by part, the least is the best
    node: str
    feasible: int
    ahead: int
    seconds: float
    moved: list[MovedPod]
    evicted: list[MovedPod]
    also: list[PlacedPod]
    message: str
    changes: list[FixChange]
    commands: list[str]
    manual: str  # why there are no commands
    risk: Literal["low", "medium", "high", "destructive"]
    risks: list[str]
    drawbacks: list[str]  # the risks that make it a workaround
    replicas: FixReplicas | None
    added_nodes: list[AddedNode]
    html: str  # its line on a page


class Fixes(TypedDict):
    """A batch of simulated fixes for a pending pod.

    `next` is the `?from=` value for the next batch, or None after the last. `as_it_is` describes the outcome if the pod
    already fits without a change, and is otherwise "".
    """

    pod: str
    seq: int
    total: int
    next: int | None
    as_it_is: str
    silent: list[str]  # plugins that reject the pod and suggest no fix
    fixes: list[TriedFix]


class StoryAnswer(TypedDict):
    """A plugin's queueing hint for an event. `verdict` is "queue", "skip", or "deaf" if it is not registered for it."""

    plugin: str
    event: str
    means: str  # the event in plain words
    verdict: Literal["queue", "skip", "deaf"]
    because: str


class StoryEvent(TypedDict):
    """A log event and its effect on a queued pod.

    `moved` is the queue that the pod moved to, `cause` is kube-scheduler's name for the trigger, and `means` explains
    that name. All three are "" if the pod did not move.
    """

    seq: int
    at_us: int
    what: str
    cycle: int | None
    place: str  # where the pod was just before; "" for nowhere
    moved: str
    cause: str
    means: str
    outcome: Literal["moved", "stayed", "not_asked"]
    conclusion: str  # names marked by backticks
    answers: list[StoryAnswer]


class PodStory(TypedDict):
    pod: str
    seq: int
    events: list[StoryEvent]  # newest first
    flush_us: int | None  # when the periodic flush takes it, if nothing else does; None where it does not wait for that
    left_out: int  # events skipped because they are too old
