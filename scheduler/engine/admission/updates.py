"""The checks that an edit and a scenario's step share."""

import msgspec

from scheduler.engine.errors import Invalid
from scheduler.engine.objects import KubernetesObject, Pod
from scheduler.engine.objects.base import Manifest
from scheduler.engine.uniteddeployment import validation as united_deployment
from scheduler.engine.uniteddeployment.defaulting import copy_with_defaults
from scheduler.engine.validation import validate, validate_null_free
from scheduler.engine.validation.updates import validate_immutable_fields

# Common in hand-written manifests and other simulators' output. It does not affect scheduling, so it is only a warning.
HARMLESS = "Limit must be set for non overcommitable resources"


def find_errors(kind: str, manifest: Manifest, *, null_free: bool = False, webhooks: bool = True) -> list[Invalid]:
    """Return why the API server or, with `webhooks`, OpenKruise would refuse the manifest."""
    errors = validate_null_free(kind, manifest) if null_free else validate(kind, manifest)
    if kind == "UnitedDeployment" and webhooks and not errors:
        errors = united_deployment.validate(copy_with_defaults(manifest))
    return [error for error in errors if not error.message.endswith(HARMLESS)]


def find_update_errors(kind: str, existing: KubernetesObject, admitted: Manifest) -> list[Invalid]:
    """Return why a valid manifest may not replace the existing object."""
    old = msgspec.to_builtins(existing)
    errors = validate_immutable_fields(kind, old, admitted)
    errors += united_deployment.validate_kruise_update(kind, old, admitted)
    return errors + find_node_change(existing, admitted)


def find_node_change(existing: KubernetesObject, admitted: Manifest) -> list[Invalid]:
    if not isinstance(existing, Pod) or not existing.node_name:
        return []
    if admitted["spec"].get("nodeName", existing.node_name) == existing.node_name:
        return []
    return [Invalid(f"field is immutable: the pod is bound to {existing.node_name}", "spec.nodeName")]


def keep_identity(existing: KubernetesObject, admitted: Manifest) -> Manifest:
    """Return an update with the existing object's UID, creation time and node. It adds no creation time."""
    metadata = dict(admitted["metadata"])
    if not existing.metadata.creation_timestamp:
        metadata.pop("creationTimestamp", None)
    for field, value in (("uid", existing.uid), ("creationTimestamp", existing.metadata.creation_timestamp)):
        if value:
            metadata[field] = value
    update = {**admitted, "metadata": metadata}
    if isinstance(existing, Pod) and existing.node_name:
        update["spec"] = {**admitted["spec"], "nodeName": existing.node_name}
    return update
