"""Tells a misspelled name from one that deliberately names something else, such as `arm64` beside `amd64`."""

import re
from collections.abc import Iterable
from difflib import SequenceMatcher

MIN_SIMILARITY = 0.75
_SYNONYMS = {"x8664": "amd64", "x64": "amd64", "aarch64": "arm64", "yes": "true", "": "true"}
_CATALOG_KEYS = ("instance-type", "instance-family", "instance-size", "gpu.product", "accelerator", "hostname")
_ENUMERATED_KEYS = ("/arch", "/os", "zone", "region")


def find_intended(wanted: str, candidates: Iterable[str], key: str = "") -> str | None:
    """Return the candidate that `wanted` is most likely a mistake for, or None. `key` is the label of a value."""
    likely = [candidate for candidate in candidates if is_misspelling(wanted, candidate, key)]
    return max(likely, key=lambda candidate: SequenceMatcher(None, wanted, candidate).ratio(), default=None)


def _split_words(text: str) -> list[str]:
    return re.findall(r"[a-z]+|\d+", text.lower())


def are_in_series(wanted: str, found: str, key: str) -> bool:
    """Return whether two values of the label `key` differ in a number or a lone letter, or come from a catalog."""
    marks = [[word for word in _split_words(text) if word.isdigit() or len(word) == 1] for text in (wanted, found)]
    return marks[0] != marks[1] or key.endswith(_CATALOG_KEYS)


def is_misspelling(wanted: str, found: str, key: str = "") -> bool:
    """Return whether two different names were probably meant to be equal.

    Names that differ in a number or a one-letter suffix are members of a series. So are similar machine types, and
    words with different prefixes, such as `internal` and `external`.
    """
    first, second = _split_words(wanted), _split_words(found)
    left, right = "".join(first), "".join(second)
    if _SYNONYMS.get(left, left) == _SYNONYMS.get(right, right):
        return wanted != found
    if are_in_series(wanted, found, key):
        return False
    if key.endswith(_ENUMERATED_KEYS) and abs(len(left) - len(right)) != 1 and sorted(left) != sorted(right):
        return False
    # Shared words would make any two names look alike: `team-payments-prod` and `team-payments-test`.
    left, right = (
        "".join(word for word in own if word not in other) for own, other in ((first, second), (second, first))
    )
    if sorted(left) == sorted(right):
        return bool(left)
    matcher = SequenceMatcher(None, left, right)
    start = matcher.get_matching_blocks()[0]
    return max(start.a, start.b) < 2 and matcher.ratio() >= MIN_SIMILARITY
