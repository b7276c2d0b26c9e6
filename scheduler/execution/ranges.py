"""Splits a cycle's feasible nodes into ranges, one per map task."""

from django.conf import settings

MAX_TASKS = 200
_MAX_SINGLE_NODES = 100
_DEFAULT_RANGES = 4


def split_ranges(rows: int, size: int | None = None) -> list[tuple[int, int]]:
    """Split `rows` nodes into consecutive half-open ranges, at most `MAX_TASKS` of them.

    `size` is the number of nodes per range, and 0 gives PODIUM_MAP_RANGES equal ranges (four unless set). None gives
    the ranges of a step: what PODIUM_RANGE_SIZE or PODIUM_MAP_RANGES asks for, or else one for each of up to 100 nodes.
    """
    if rows == 0:
        return []
    size = choose_range_size(per_node=rows <= _MAX_SINGLE_NODES) if size is None else size
    wanted = -(-rows // size) if size else min(settings.PODIUM_MAP_RANGES or _DEFAULT_RANGES, rows)
    count = min(wanted, MAX_TASKS)
    if size and wanted == count:
        return [(first, min(first + size, rows)) for first in range(0, rows, size)]
    return [(rows * i // count, rows * (i + 1) // count) for i in range(count)]


def choose_range_size(*, per_node: bool) -> int:
    """Return the `size` for `split_ranges`. `per_node` asks for a task per node, and yields to either setting."""
    if settings.PODIUM_RANGE_SIZE is not None:
        return settings.PODIUM_RANGE_SIZE
    return 1 if per_node and settings.PODIUM_MAP_RANGES is None else 0


def format_range(first: int, last: int) -> str:
    """Format a half-open range of node indexes as a task's label, counting from 1."""
    return f"nodes {first + 1}–{last}" if last - first > 1 else f"node {last}"
