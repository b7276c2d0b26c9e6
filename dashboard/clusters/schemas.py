"""The description of one logged event."""

from typing import Literal, NotRequired, TypedDict


class Mark(TypedDict):
    """A marker for one logged event on the board's timeline."""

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
    to_seq: NotRequired[int]  # for an undo: the event that the cluster was reverted to
