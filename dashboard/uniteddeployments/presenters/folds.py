"""Decide which folded sections of a UnitedDeployment's page start open."""

from collections.abc import Iterable, Mapping
from typing import Any

from dashboard.uniteddeployments.forms import Field

_TITLES = {
    "why": "Why this split",
    "subsets": "Subsets",
    "strategy": "Strategy and image",
    "reconcile": "Reconcile",
    "pods": "Pods",
    "history": "History",
    "events": "Events",
    "revisions": "Revisions",
    "manifest": "Manifest",
    "errors": "Simulate API errors",
}
_PARAMETERS = {"sums": "subsets", "find": "subsets", "page": "subsets", "phase": "reconcile"}


def list_folds(given: Mapping[str, str], fields: Iterable[Field]) -> dict[str, dict[str, Any]]:
    """Return the sections by name. Those in the query parameter `open` are open, and so is any with an invalid field.

    Without that parameter, the sections that the rest of the query refers to are open.
    """
    opened = {
        _locate_field(field.name) for field in fields if field.error or (field.is_changed and "open" not in given)
    }
    if "open" in given:
        opened.update(given["open"].split(","))
    else:
        opened.update(fold for parameter, fold in _PARAMETERS.items() if parameter in given)
    return {name: {"name": name, "title": title, "is_open": name in opened} for name, title in _TITLES.items()}


def _locate_field(name: str) -> str:
    if "." in name:
        return "subsets"
    if name.startswith("fail-"):
        return "errors"
    return "" if name == "replicas" else "strategy"
