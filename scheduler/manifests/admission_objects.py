"""Reduces ServiceAccounts, webhook configurations and admission policies to the fields that what-if reads.

Their other fields hold certificates, URLs with credentials, and the names of Secrets.
"""

from __future__ import annotations

from scheduler.engine.objects import get_kind, kind_of
from scheduler.engine.objects.base import Manifest, read_field
from scheduler.manifests.custom_resources import Selection, select_fields

_KEPT_ANNOTATIONS = ("helm.sh/", "meta.helm.sh/")
_EXPRESSION: Selection = dict.fromkeys(("name", "expression", "message"))
_FIELDS: Selection = {
    "webhooks": {
        **dict.fromkeys(("name", "failurePolicy", "matchPolicy")),
        **dict.fromkeys(("rules", "namespaceSelector", "objectSelector"), True),
        "matchConditions": _EXPRESSION,
        "clientConfig": {"service": dict.fromkeys(("namespace", "name", "port"))},
    },
    "spec": {
        **dict.fromkeys(("failurePolicy", "policyName")),
        **dict.fromkeys(("matchConstraints", "matchResources", "paramKind", "validationActions"), True),
        **dict.fromkeys(("matchConditions", "variables", "validations"), _EXPRESSION),
    },
}


def reduce_admission_object(manifest: Manifest) -> Manifest:
    """Return the part of a manifest that is stored. One of any other kind is returned as it is."""
    if not get_kind(kind_of(str(manifest["apiVersion"]), str(manifest["kind"]))).is_for_admission:
        return manifest
    metadata = dict(read_field(manifest.get("metadata"), dict, {}))
    annotations = read_field(metadata.pop("annotations", None), dict[str, object], {})
    if kept := {key: text for key, text in annotations.items() if key.startswith(_KEPT_ANNOTATIONS)}:
        metadata["annotations"] = kept
    identity = {"apiVersion": manifest["apiVersion"], "kind": manifest["kind"], "metadata": metadata}
    return identity | (select_fields(manifest, _FIELDS) or {})
