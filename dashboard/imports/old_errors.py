"""Finds the field of a stored import error that has no `path`."""

import re

from scheduler.manifests.excerpts import split_at_key

_LAST_KEY = re.compile(r"(?:[\w.\[\]/-]*[.\[])?([\w/.-]+?)\]?:\s")


def split_at_message_key(line: str, message: str) -> tuple[str, str, str]:
    """Split a source line into (before, highlighted, after) at the field that the message starts with."""
    key = _LAST_KEY.match(message)
    return split_at_key(line, key[1] if key else "")
