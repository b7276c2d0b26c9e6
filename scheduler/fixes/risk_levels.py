"""The levels of a fix's risks."""

from collections.abc import Iterable
from enum import IntEnum
from typing import NamedTuple


class Level(IntEnum):
    LOW = 0
    MEDIUM = 1
    HIGH = 2
    DESTRUCTIVE = 3


class Risk(NamedTuple):
    level: Level
    text: str


class InherentRisk(Risk):
    """A risk that removing the cause cannot avoid, such as restarting or moving a workload's only replica."""


class ClientRisk(Risk):
    """A risk of cutting off the pod's clients. No simulation shows that, so even a summary states it."""


class Drawback(Risk):
    """Something that is worse after the change, such as lost spread. It makes the change a workaround."""


class DataLeftBehind(Drawback):
    """The pod runs without some of its data, although no command deletes any."""


class DataLoss(Drawback):
    """A risk of deleting or abandoning data."""


def list_drawbacks(risks: Iterable[Risk]) -> list[Risk]:
    """Return what is worse once the change is complete. A restart or a move is not."""
    return [risk for risk in risks if isinstance(risk, Drawback) or risk.level is Level.DESTRUCTIVE]


def is_summarized(risk: Risk) -> bool:
    """Return whether the one-line summary of a fix states the risk."""
    return risk.level >= Level.HIGH or isinstance(risk, ClientRisk | Drawback)


def loses_data(risks: Iterable[Risk]) -> bool:
    return any(isinstance(risk, DataLoss | DataLeftBehind) for risk in risks)


def deletes_data(risks: Iterable[Risk]) -> bool:
    return any(isinstance(risk, DataLoss) for risk in risks)


def order_risks(risks: Iterable[Risk]) -> tuple[Risk, ...]:
    """Return the distinct risks, the worst first."""
    return tuple(sorted(dict.fromkeys(risks), key=lambda risk: (-risk.level, not isinstance(risk, Drawback))))
