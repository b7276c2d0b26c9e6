"""A released test of a run's speed."""


def is_stepwise(speed: float, cycle_us: int) -> bool:
    """Return whether a run makes at most one cycle a second, so that its cycles are split into tasks as steps are."""
    return 0 < speed * 1_000_000 <= cycle_us
