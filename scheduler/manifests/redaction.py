"""Drops a manifest's sensitive values, and keeps what what-if needs to tell whether a release changes them."""

import hmac
from collections.abc import Iterator
from typing import Any

import msgspec
from django.utils.crypto import salted_hmac

from scheduler.engine.analysis.what_if.question import Question
from scheduler.engine.objects import get_kind, select_kinds
from scheduler.engine.objects.base import Manifest
from scheduler.engine.objects.digests import DIGESTS_ANNOTATION, Digests, list_steps
from scheduler.engine.objects.field_sets import read_managers, write_managers
from scheduler.engine.objects.kinds import identify_manifest
from scheduler.engine.state.state import SimulationState
from scheduler.manifests.sensitive import has_sensitive_values, locate_values, remove_values

_DIGEST_LENGTH, _MAX_BYTES = 16, 64 << 10
_WORKLOADS = select_kinds(lambda kind: kind.is_workload)


def get_digest_secret() -> bytes:
    """Return this installation's key for digests, which is derived from its SECRET_KEY."""
    return salted_hmac("podium.digests", "", algorithm="sha256").digest()


def note_missing_values(question: Question, state: SimulationState) -> Question:
    """Mark the release if no stored workload has a sensitive value: earlier releases redacted without a trace."""
    workloads = (msgspec.to_builtins(workload) for kind in _WORKLOADS for workload in state.objects(kind))
    if question.release is None or any(map(has_sensitive_values, workloads)):
        return question
    return msgspec.structs.replace(question, release=msgspec.structs.replace(question.release, meets_no_values=True))


def redact_manifest(manifest: Manifest, secret: bytes = b"") -> Manifest:
    """Delete the sensitive values in place. A workload keeps their digests, which are empty without a `secret`."""
    metadata = manifest.get("metadata")
    if not isinstance(metadata, dict) or not isinstance(metadata.get("annotations") or {}, dict):
        return remove_values(manifest)
    has_values = has_sensitive_values(manifest)
    if get_kind(identify_manifest(manifest)[0]).is_workload and not metadata.get("ownerReferences"):
        write_managers(manifest, read_managers(manifest))  # the fields of the last-applied annotation
        text = msgspec.json.encode(compute_digests(manifest, secret) if secret else Digests()).decode()
        digests = {DIGESTS_ANNOTATION: text if len(text) <= _MAX_BYTES else "{}"}
        metadata["annotations"] = digests | (metadata.get("annotations") or {})  # it may have been redacted before
    return remove_values(manifest) if has_values else manifest


def compute_digests(manifest: Manifest, secret: bytes) -> Digests:
    """Return a digest of each sensitive value in the spec. It also covers the value's place, so that equal values
    cannot be recognised.
    """

    def sign(*parts: Any) -> str:
        text = msgspec.json.encode(parts, order="sorted")
        return hmac.new(secret, text, "sha256").hexdigest()[:_DIGEST_LENGTH] if secret else ""

    places, key = locate_values(manifest.get("spec")), identify_manifest(manifest)
    found = _list_values(manifest.get("spec"), "spec", places) if places else ()
    return Digests(sign(), {path: sign(key, path, value) for path, value in found})


def _list_values(value: Any, path: str, places: set[tuple[int, str | int]]) -> Iterator[tuple[str, Any]]:
    for step, key in list_steps(value):
        if (id(value), key) in places:
            yield f"{path}/{step}", value[key]
        else:
            yield from _list_values(value[key], f"{path}/{step}", places)
