"""Functions of earlier releases that take or return warnings as plain sentences."""

from collections.abc import Iterable
from pathlib import Path
from typing import Any

from scheduler.engine.config.adapt import adapt_document
from scheduler.engine.notices import Coverage
from scheduler.engine.profile import Profiles
from scheduler.engine.versions import DEFAULT_BEHAVIOR
from scheduler.management.offline import read_configuration_file
from scheduler.manifests import anonymize
from scheduler.manifests.configuration import select_configuration
from scheduler.manifests.live.lists import Listed, Resource
from scheduler.manifests.omissions import SKIPPED_INPUT

_PHRASES = (
    "not simulated", SKIPPED_INPUT, "objects may be missing", "missing or out of date", "403 Forbidden", "(5xx)",
    "Using the default profile instead", "cannot be anonymised and is not used", "failed to list",
)  # fmt: skip


def select_omissions(warnings: Iterable[str]) -> tuple[str, ...]:
    """Guess which sentences are omissions. Podium itself uses `Notice.is_omission`."""
    return tuple(text for text in warnings if any(map(text.__contains__, _PHRASES)) and not text.startswith("Extender"))


def describe_omission(resource: Resource, status: int) -> str:
    notices = Coverage({resource.name: Listed(status).outcome}).list_notices()
    return notices[0].message if notices else ""


def adapt_configuration(document: Any) -> tuple[Any, list[str]]:
    document, notices = adapt_document(document)
    return document, list(map(str, notices))


def choose_configuration(found: dict[str, Any]) -> tuple[dict[str, Any], list[str]]:
    document, notices = select_configuration(found)
    return document, list(map(str, notices))


def load_configuration(path: Path | None) -> tuple[dict[str, Any], Profiles, list[str]]:
    document, profiles, notices = read_configuration_file(path)
    return document, profiles, list(map(str, notices))


def read_configuration_with_warnings(path: Path | None) -> tuple[dict[str, Any], Profiles, list[str]]:
    document, profiles, notices = read_configuration_file(path, DEFAULT_BEHAVIOR)
    return document, profiles, list(map(str, notices))


ANONYMOUS_OMISSION = anonymize.ANONYMOUS_OMISSION.message
