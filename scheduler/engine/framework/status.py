"""What an algorithm says about one thing: a code with kube-scheduler's number, and reasons in its words."""

from __future__ import annotations

from dataclasses import dataclass
from enum import IntEnum

from scheduler.engine.framework.reasons import Reason, decode_reason


class Code(IntEnum):
    """Status codes with kube-scheduler's numbers."""

    SUCCESS = 0
    ERROR = 1
    UNSCHEDULABLE = 2
    UNSCHEDULABLE_AND_UNRESOLVABLE = 3
    WAIT = 4
    SKIP = 5
    PENDING = 6

    @property
    def label(self) -> str:
        """The Go spelling, as vectors and kubectl users know it: `UnschedulableAndUnresolvable`."""
        return "".join(word.capitalize() for word in self.name.split("_"))


@dataclass(frozen=True, slots=True)
class Status:
    """What an algorithm says about one thing. `reasons` are kube-scheduler's words, in its order."""

    code: Code = Code.SUCCESS
    reasons: tuple[str, ...] = ()
    plugin: str = ""

    @property
    def is_success(self) -> bool:
        return self.code is Code.SUCCESS

    @property
    def is_rejected(self) -> bool:
        return self.code in (Code.UNSCHEDULABLE, Code.UNSCHEDULABLE_AND_UNRESOLVABLE, Code.PENDING)

    @property
    def message(self) -> str:
        return ", ".join(self.reasons)

    def decode_reasons(self) -> tuple[Reason, ...]:
        return tuple(decode_reason(reason, self.plugin) for reason in self.reasons)


SUCCESS = Status()
SKIP = Status(Code.SKIP)


def unschedulable(*reasons: str) -> Status:
    return Status(Code.UNSCHEDULABLE, reasons)


def unresolvable(*reasons: str) -> Status:
    """No change of the pods on the node could help: preemption leaves such a node alone."""
    return Status(Code.UNSCHEDULABLE_AND_UNRESOLVABLE, reasons)


def error(*reasons: str) -> Status:
    return Status(Code.ERROR, reasons)
