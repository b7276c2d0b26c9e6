"""Types of a 0.1.0 import path that plugins use. At run time `scheduler.aliases` provides it."""

from scheduler.engine.framework import CycleContext

Cycle = CycleContext
