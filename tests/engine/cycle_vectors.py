"""The vectors that record one scheduling cycle."""

from tests.engine.vectors import load

KINDS = ("cycle", "dra", "large", "preemption", "volume")
VECTORS = [vector for kind in KINDS for vector in load(kind)]
