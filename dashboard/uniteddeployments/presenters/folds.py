"""Decide which folded sections of a UnitedDeployment's page start open."""

from collections.abc import Iterable, Mapping
from typing import Any

from dashboard.uniteddeployments.forms import Field

_TITLES = {"why": "Why this split", "history": "History", "manifest": "YAML"}
_FORMER_FOLDS = {"subsets": "why", "reconcile": "why", "events": "history", "revisions": "history", "yaml": "manifest"}
_WHY_PARAMETERS = ("sums", "find", "page", "phase", "view")


def list_folds(given: Mapping[str, str], fields: Iterable[Field] = ()) -> dict[str, dict[str, Any]]:
    """Return the sections by name. Those in the query parameter `tab`, or else `open`, are open.

    Without either, the first is open if the query refers to a part of it. `fields` is ignored: none is folded.
    """
    default = "why" if any(parameter in given for parameter in _WHY_PARAMETERS) else ""
    opened = {_FORMER_FOLDS.get(name, name) for name in given.get("tab", given.get("open", default)).split(",")}
    return {name: {"name": name, "title": title, "is_open": name in opened} for name, title in _TITLES.items()}
