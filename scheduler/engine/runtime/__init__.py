"""Runs the Filter plugins of a cycle and caches their results. Preemption and the scheduling cycle both use it."""
