"""Writes the chosen node into the pod. The simulation does it with the event that ends a successful cycle."""

from scheduler.engine.framework import Plugin
from scheduler.engine.framework.hints import Registration


class DefaultBinder(Plugin):
    name = "DefaultBinder"

    @staticmethod
    def events_to_register() -> tuple[Registration, ...]:
        return ()
