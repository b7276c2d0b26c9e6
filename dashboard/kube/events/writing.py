"""Creates, updates and deletes Events. None of this is an edit: it writes nothing to the log, and starts no run."""

import secrets
from collections.abc import Callable
from dataclasses import replace
from typing import Any
from uuid import uuid4

import msgspec
from django.utils import timezone

from dashboard.kube import writing
from dashboard.kube.call import Call
from dashboard.kube.committing import build_requester, translate_errors
from dashboard.kube.errors import StatusError, refuse_invalid
from dashboard.kube.event_forms import NEWER_VERSION, convert_event
from dashboard.kube.events import TIMES
from dashboard.kube.events.validation import find_event_errors, normalize_values
from dashboard.kube.events.written import present_write
from dashboard.kube.preconditions import check_preconditions, check_update
from dashboard.kube.reading import list_objects
from dashboard.kube.resources import Address
from dashboard.kube.selection import dig, parse_selection
from dashboard.kube.shaping import shape_manifest
from dashboard.kube.versions import Stage, read_version
from dashboard.kube.write_options import DeleteOptions
from scheduler.engine.errors import Invalid
from scheduler.engine.objects import merge_patch
from scheduler.engine.objects.base import Manifest
from scheduler.engine.values.suffixes import SUFFIX_COUNT, SUFFIX_LENGTH, encode_suffix
from scheduler.manifests.admit import InvalidObject
from scheduler.services.api_requests import SYSTEM_NAMESPACES, ObjectExists, ObjectMissing
from scheduler.services.projection.tables import select_row
from scheduler.services.unlogged import append_write, lock_cluster

_MAX_BYTES = 16 << 10
_MAX_PREFIX_LENGTH = 58


def create_event(call: Call, address: Address, body: Any) -> Manifest:
    call.require_verb("create", address)
    manifest = writing.check_new_body(call, address, body)
    name, prefix = (dig(manifest, f"metadata.{field}", "") for field in ("name", "generateName"))
    if prefix and not name:
        name = prefix[:_MAX_PREFIX_LENGTH] + encode_suffix(secrets.randbelow(SUFFIX_COUNT), SUFFIX_LENGTH)
    address = replace(address, name=name)
    identity = {"name": name, "uid": str(uuid4()), "creationTimestamp": f"{timezone.now():%Y-%m-%dT%H:%M:%SZ}"}
    event = _admit(address, manifest, identity, None)
    with translate_errors(address), lock_cluster(call.cluster_id) as seq:
        namespace = "Namespace", "", address.namespace
        if address.namespace not in SYSTEM_NAMESPACES and not select_row(call.cluster_id, namespace).exists():
            raise ObjectMissing(namespace)
        if list_objects(call.cluster_id, parse_selection(address, {})).objects:
            raise ObjectExists("")
        if not build_requester(call).is_dry_run:
            event = present_write(append_write(call.cluster_id, seq, address.key, event))
    return call.choose_form(address).mask(event)


def update_event(call: Call, address: Address, verb: str, edit: Callable[[Manifest], Any]) -> Manifest:
    call.require_verb(verb, address)
    form = call.choose_form(address)
    with translate_errors(address), lock_cluster(call.cluster_id) as seq:
        current = _require_event(call, address)
        seen = form.mask(current)
        wanted = writing.check_body(call, address, edit(seen), seen)
        check_update(address, verb, current["metadata"], wanted["metadata"], seq)
        wanted = writing.unmask(wanted, convert_event(current, address.resource.api_version), seen)
        if verb == "update" and address.resource.api_version == NEWER_VERSION:
            wanted = _refresh_times(wanted, current)
        identity = {name: current["metadata"].get(name) for name in ("uid", "creationTimestamp", "resourceVersion")}
        event = _admit(address, wanted, identity, current)
        if event != current and not build_requester(call).is_dry_run:
            event = present_write(append_write(call.cluster_id, seq, address.key, event))
    return form.mask(event)


def delete_event(call: Call, address: Address, options: DeleteOptions) -> Manifest:
    with translate_errors(address), lock_cluster(call.cluster_id) as seq:
        current = _require_event(call, address)
        check_preconditions(address, current["metadata"], options.preconditions, seq)
        if not build_requester(call, is_dry_run=options.is_dry_run).is_dry_run:
            append_write(call.cluster_id, seq, address.key, None)
    return current


def _require_event(call: Call, address: Address) -> Manifest:
    events = list_objects(call.cluster_id, parse_selection(address, {})).objects
    if not events:
        raise ObjectMissing(address.key)
    return events[0]


def _refresh_times(wanted: Manifest, current: Manifest) -> Manifest:
    """The times of the log's Events move between two reads, and the newer API would refuse that as a change."""
    if read_version(current).stage == Stage.COMPLETE:  # a client wrote it
        return wanted
    times = {name: current.get(name) for name in TIMES}
    return merge_patch(wanted, convert_event(times, NEWER_VERSION))


def _admit(address: Address, manifest: Manifest, identity: Manifest, old: Manifest | None) -> Manifest:
    """Return the Event in its core form, with the server's part of its metadata."""
    metadata = dict.fromkeys(writing.SERVER_FIELDS) | identity | {"namespace": address.namespace}
    given = convert_event(merge_patch(manifest, {"metadata": metadata}), "v1")
    try:
        normalize_values(given)
    except Invalid as error:
        raise StatusError(400, f'Event in version "v1" cannot be handled as a Event: {error}') from None
    event = shape_manifest(given)
    if len(msgspec.json.encode(event)) > _MAX_BYTES:
        raise StatusError(413, f"Request entity too large: limit is {_MAX_BYTES} for an Event")
    if errors := find_event_errors(event, old, address.resource.api_version):
        raise refuse_invalid("Event", "", address.name, InvalidObject(errors))
    return event
