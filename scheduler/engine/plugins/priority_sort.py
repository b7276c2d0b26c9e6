"""Higher priority first, then the earlier queue timestamp. The order itself is kept by the queue's heaps."""

from scheduler.engine.framework import Plugin
from scheduler.engine.framework.hints import Registration


class PrioritySort(Plugin):
    name = "PrioritySort"

    @staticmethod
    def events_to_register() -> tuple[Registration, ...]:
        return ()
