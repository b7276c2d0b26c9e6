"""Decides which profile serves the pods that name no scheduler, if a configuration has none for them."""

from copy import deepcopy

from scheduler.engine.config.defaults import DEFAULT_SCHEDULER_NAME
from scheduler.engine.notices import Notice
from scheduler.engine.objects.base import Manifest

_ADDED = Notice(
    f"The configuration has no profile {DEFAULT_SCHEDULER_NAME}, so the default profile is assumed to run beside it. "
    "A pod uses another profile only if its schedulerName says so.",
    code="default-profile-added",
)


def index_profiles(document: Manifest) -> dict[str, Manifest]:
    """Return the profiles of a valid configuration as they are written, by scheduler name."""
    profiles = document.get("profiles") or [{}]
    return {profile.get("schedulerName") or DEFAULT_SCHEDULER_NAME: profile for profile in profiles}


def add_default_profile(document: Manifest) -> tuple[Manifest, list[Notice]]:
    """Return a valid configuration with a profile `default-scheduler`, and a notice if it had none."""
    if DEFAULT_SCHEDULER_NAME in index_profiles(document):
        return document, []
    sort = (document["profiles"][0].get("plugins") or {}).get("queueSort") or {}  # all profiles share one queue
    default = {"schedulerName": DEFAULT_SCHEDULER_NAME, "plugins": {"queueSort": deepcopy(sort)}}
    return document | {"profiles": [default, *document["profiles"]]}, [_ADDED]
