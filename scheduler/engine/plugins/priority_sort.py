"""Sorts the queue by priority, then by the time a pod was queued."""

from scheduler.engine.framework import Plugin
from scheduler.engine.framework.hints import Registration


class PrioritySort(Plugin):
    name = "PrioritySort"

    @staticmethod
    def events_to_register() -> tuple[Registration, ...]:
        return ()
