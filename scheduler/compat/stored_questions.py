"""Recovers from the texts of a stored question the facts that earlier releases did not store."""

from collections.abc import Iterable


def parse_unknown_fields(texts: Iterable[str], title: str) -> list[str]:
    """Return the messages about one object among texts of the form "TITLE: message"."""
    lead = f"{title}: "
    return [text.removeprefix(lead) for text in texts if text.startswith(lead)]
