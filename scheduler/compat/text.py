"""Text helpers that `scheduler.engine.formatting` has replaced."""

from scheduler.engine.formatting import strip_markup

ONLY_ONE = "scoring skipped: only one feasible node"


def plain(sentence: str) -> str:
    return strip_markup(sentence)


_MILLI_US = 1_000
