"""Reads the Secrets in which Helm records the revisions of a release. Source: Helm's pkg/storage/driver."""

import base64
import zlib
from contextlib import suppress
from typing import NamedTuple

import msgspec
import yaml

from scheduler.engine.objects.base import Manifest, read_field
from scheduler.engine.parsing.yaml_parser import load_yaml

_MAX_BYTES = 32 << 20


class HelmRecord(NamedTuple):
    """The `status` of a release's last revision, and the `objects` of the one that is deployed."""

    status: str
    objects: list[Manifest]

    @property
    def is_busy(self) -> bool:
        return self.status.startswith("pending-") or self.status == "uninstalling"


def read_helm_record(secrets: list[Manifest]) -> HelmRecord:
    """Return what the Secrets of one release say. Whatever cannot be decoded is left out."""
    revisions = sorted(secrets, key=lambda secret: _get_label(secret, "version").zfill(20), reverse=True)
    deployed = next((secret for secret in revisions if _get_label(secret, "status") == "deployed"), {})
    return HelmRecord(_get_label(revisions[0], "status") if revisions else "", _decode_objects(deployed))


def _get_label(secret: Manifest, label: str) -> str:
    metadata = read_field(secret.get("metadata"), Manifest, {})
    return read_field(metadata.get("labels"), dict[str, str], {}).get(label, "")


def _decode_objects(secret: Manifest) -> list[Manifest]:
    encoded = read_field(secret.get("data"), dict[str, str], {}).get("release", "")
    with suppress(ValueError, zlib.error, yaml.YAMLError, RecursionError, msgspec.DecodeError):
        packed = base64.b64decode(base64.b64decode(encoded))
        record = msgspec.json.decode(zlib.decompressobj(31).decompress(packed, _MAX_BYTES), type=Manifest)
        documents = load_yaml(read_field(record.get("manifest"), str, ""), is_manifest=True)
        return [document for document in documents if _is_object(document)]
    return []


def _is_object(document: object) -> bool:
    if not isinstance(document, dict) or not isinstance(metadata := document.get("metadata"), dict):
        return False
    return all(
        isinstance(text, str) for text in (document.get("apiVersion"), document.get("kind"), metadata.get("name"))
    )
