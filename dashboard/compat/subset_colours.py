"""The colours of subsets as they were before they followed the names: by position."""

SUBSET_COLOURS = 16


def subset_colour(index: int) -> int:
    return index % SUBSET_COLOURS + 1
