"""Deprecated: changes the tense of a finished heading. Use `EditOutcome.played_heading`."""

_PLAYED = {
    "` would fit at ": "` fits at ",
    "` would have **": "` has **",
    "` would still have **": "` still has **",
    "` would not run": "` does not run",
}


def word_as_played(heading: str) -> str:
    """Return a forecast's heading for a cluster that has run to its end."""
    for foreseen, played in _PLAYED.items():
        heading = heading.replace(foreseen, played)
    return heading
