"""The drains that disruption budgets hold up."""

from collections.abc import Iterable
from typing import NamedTuple

from scheduler.engine.clock import SECOND_US, first_tick_from
from scheduler.engine.state.work import DueQueue

RETRY_US = 5 * SECOND_US


class Drain(NamedTuple):
    """The pods that the drain of a node has yet to evict. Like kubectl, it ignores those that arrived later."""

    node: str
    uids: tuple[str, ...]
    grace_seconds: int
    tried_us: int


class Drains:
    """kubectl retries every five seconds. Only the first retry after a change is played, as no other can succeed."""

    def __init__(self, blocked: Iterable[Drain] = (), retries: Iterable[tuple[str, int]] = ()) -> None:
        self.blocked = {drain.node: drain for drain in blocked}
        self.retries: DueQueue[str] = DueQueue()
        self.retries.load(retries)

    def add(self, drain: Drain) -> None:
        self.remove(drain.node)
        self.blocked[drain.node] = drain

    def remove(self, node: str) -> None:
        self.blocked.pop(node, None)
        self.retries.remove(node)

    def plan_retries(self, now_us: int) -> None:
        if len(self.retries) < len(self.blocked):
            for drain in self.blocked.values():
                self.retries.mark(drain.node, first_tick_from(now_us + 1, RETRY_US, drain.tried_us))
