"""What an algorithm does, for people: the beginning of its file's docstring."""

import sys

from scheduler.engine import plugins

NOT_HERE = "Kept in the profile, not computed here."
NO_SCORE = "Gives no score in v1.34, so it has no column and its weight does not count."


def about(name: str, point: str = "") -> str:
    """The first paragraph, without where it comes from; a profile may name an algorithm that does not exist here."""
    known = plugins.registry().get(name)
    if known is None:
        return NOT_HERE
    if point == "score" and not known.implements(point):
        return NO_SCORE
    text = sys.modules[known.__module__].__doc__ or ""
    return " ".join(text.partition("\n\n")[0].partition("Source:")[0].split())


def scores_whole_lists(algorithm: str) -> bool:
    """Whether it scores all nodes at once, and so in one map task."""
    known = plugins.registry().get(algorithm)
    return known is not None and known.whole_list
