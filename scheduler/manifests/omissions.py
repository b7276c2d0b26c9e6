"""Which warnings about an input mean that part of the cluster is missing from the simulation."""

from collections.abc import Iterable

SKIPPED_INPUT = "Invalid input was skipped, so results may differ from the cluster."
_SIGNS = (
    "not simulated",
    SKIPPED_INPUT,
    "objects may be missing",
    "missing or out of date",
    "Using the default profile instead",
    "cannot be anonymised and is not used",
    "403 Forbidden",
    "(5xx)",
)


def select_omissions(warnings: Iterable[str]) -> tuple[str, ...]:
    """Return those that rule out the verdict `ok`. Extenders are judged pod by pod instead."""
    return tuple(one for one in warnings if any(sign in one for sign in _SIGNS) and not one.startswith("Extender"))
