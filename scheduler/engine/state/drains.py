"""The drains that disruption budgets hold up."""

from collections.abc import Iterable
from typing import NamedTuple

from scheduler.engine.clock import SECOND_US, first_tick_from
from scheduler.engine.state.work import DueQueue

RETRY_US = 5 * SECOND_US


class Drain(NamedTuple):
    """The pods that the drain of a node has yet to evict. Like kubectl, it ignores those that arrived later.

    kubectl retries only the status 429, so it has given up on `failed_uids`, which are among `uids`.
    """

    node: str
    uids: tuple[str, ...]
    grace_seconds: int
    tried_us: int
    failed_uids: tuple[str, ...] = ()

    @property
    def has_failed(self) -> bool:
        """Whether nothing is left to retry. The drain is remembered for as long as one of its pods exists."""
        return bool(self.failed_uids) and len(self.failed_uids) == len(self.uids)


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

    def forget_pod(self, node: str, uid: str) -> None:
        """Follow the deletion of a pod whose eviction may have failed."""
        drain = self.blocked.get(node)
        if drain is None or uid not in drain.failed_uids:
            return
        uids = tuple(other for other in drain.uids if other != uid)
        failed_uids = tuple(other for other in drain.failed_uids if other != uid)
        self.blocked[node] = drain._replace(uids=uids, failed_uids=failed_uids)
        if not uids:
            self.remove(node)

    def plan_retries(self, now_us: int) -> None:
        if len(self.retries) < len(self.blocked):
            for drain in self.blocked.values():
                if not drain.has_failed:
                    self.retries.mark(drain.node, first_tick_from(now_us + 1, RETRY_US, drain.tried_us))
