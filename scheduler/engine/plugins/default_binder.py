"""Binds the pod to the selected node."""

from scheduler.engine.framework import Plugin
from scheduler.engine.framework.hints import Registration


class DefaultBinder(Plugin):
    name = "DefaultBinder"

    @staticmethod
    def events_to_register() -> tuple[Registration, ...]:
        return ()
