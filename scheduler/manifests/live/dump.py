"""Reads a live cluster for `podium dump`."""

from collections.abc import Iterable, Iterator, Sequence
from functools import partial
from itertools import chain

import msgspec

from scheduler.engine.notices import Coverage
from scheduler.engine.objects.base import Manifest
from scheduler.engine.settings import Autoscaling
from scheduler.manifests.exports.record import FORMAT, Record
from scheduler.manifests.files.limits import DEFAULT
from scheduler.manifests.importing.events import normalize_event
from scheduler.manifests.importing.file_reader import Progress
from scheduler.manifests.importing.omissions import REDACTED
from scheduler.manifests.live.custom_lists import CustomLists
from scheduler.manifests.live.kubeconfig import Context
from scheduler.manifests.live.lists import (
    Listed,
    Resource,
    build_manifest,
    fetch_list,
    format_now,
    list_resources,
    read_own_record,
    read_version,
)
from scheduler.manifests.live.node_groups import fetch_node_groups
from scheduler.manifests.redaction import redact_manifest
lazy from scheduler.manifests.live.api import connected


def fetch_dump(
    context: Context, progress: Progress, *, redact: bool = False, keep: Sequence[str] = ()
) -> tuple[Record, Iterator[Manifest]]:
    """Read a live cluster, and return the dump's metadata record and its objects.

    Every list is spooled first, so `Refused` is raised before any output. `keep` names annotations that
    redaction leaves whole.
    """
    resources, lists = list_resources(), {}
    with connected(context, DEFAULT, lambda: None) as api:  # a progress line would erase a credential plugin's prompts
        custom_lists = CustomLists(api, lambda name: progress(f"Reading {name}", len(resources), 0))
        for done, resource in enumerate(resources):
            lists[resource] = fetch_list(api, resource, partial(progress, f"Reading {resource.name}", done, 0))
            for page in lists[resource].read_pages():
                custom_lists.note_references(page)
        about = api.get("/version", {}, partial(progress, "Reading the version", len(resources), 0))
        groups, notices = fetch_node_groups(api, partial(progress, "Reading node groups", len(resources), 0))
        custom = custom_lists.fetch()
    api_versions = custom_lists.selector.list_served()
    statuses = {resource.name: listed.outcome for resource, listed in lists.items()}
    coverage = Coverage(statuses, (*notices, REDACTED) if redact else notices, api_versions, format_now(), custom)
    objects: Iterator[Manifest] = chain(_list_objects(lists.items(), redact), custom_lists.read_items())
    if redact:
        objects = map(partial(redact_manifest, keep=keep), objects)
    if record := read_own_record(*about):
        return msgspec.structs.replace(record, coverage=record.coverage.add_notices(coverage.notices)), objects
    version = read_version(*about)
    autoscaling = Autoscaling(node_groups=groups) if groups else None
    return Record(FORMAT, version, "the API server" if version else "", coverage, autoscaling=autoscaling), objects


def _list_objects(lists: Iterable[tuple[Resource, Listed]], redact: bool) -> Iterator[Manifest]:
    for resource, listed in lists:
        for item in listed.read_items():
            if redact and resource.kind.name == "Event":  # those of failed probes and hooks quote their commands
                if (event := normalize_event(item)) is None:
                    continue
                item["message"] = event["message"]
                if isinstance(item.get("metadata"), dict):
                    item["metadata"].pop("annotations", None)
            yield build_manifest(resource, listed.path, item)
