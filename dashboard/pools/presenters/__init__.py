"""Turns a node pool into what its page shows."""
