"""What the API server requires of a written manifest and of its change, whatever else the cluster has."""

import re
from collections import Counter
from collections.abc import Iterator

from scheduler.engine.admission import pod_resources
from scheduler.engine.admission.admission import default_ports
from scheduler.engine.admission.updates import find_errors
from scheduler.engine.errors import Invalid
from scheduler.engine.objects import copy_without_nulls
from scheduler.engine.objects.base import Manifest, read_field
from scheduler.engine.uniteddeployment.validation import validate_kruise_update
from scheduler.engine.validation import validate
from scheduler.engine.validation.creation import check_template, validate_new_object
from scheduler.engine.validation.equivalence import list_defaults
from scheduler.engine.validation.immutable import find_forbidden_changes
from scheduler.engine.validation.pod_updates import validate_pod_update
from scheduler.engine.validation.service_updates import complete_service_update
from scheduler.engine.validation.updates import validate_immutable_fields
from scheduler.engine.values.defaults import add_default_tolerations, fill_spec_defaults

_ANY_PREFIX_KINDS = ("CronJob", "DaemonSet", "Deployment", "ReplicaSet", "ResourceQuota", "Service", "StatefulSet")
"""In an update of these, `generateName` need only fit in a URL."""
_INDEX = re.compile(r"\[\d+\]")


def list_manifest_errors(kind: str, manifest: Manifest) -> list[Invalid]:
    """Return the distinct errors of any manifest, including those that an import tolerates."""
    errors = validate(kind, manifest) if kind == "Pod" else find_errors(kind, manifest)
    errors = errors or [*check_template(kind, manifest), *validate_new_object(kind, manifest)]
    return list({str(error): error for error in errors}.values())


def list_change_errors(kind: str, old: Manifest, new: Manifest, *, is_resize: bool = False) -> list[Invalid]:
    """Return why `new` may not replace `old`. An error that `old` has too, as an import may, does not count."""
    new = complete_update(kind, old, new)
    if errors := list(find_new_errors(kind, old, new)):
        return errors
    if kind == "Pod":
        return _list_pod_changes(old, new, is_resize)
    errors = validate_kruise_update(kind, old, new) + validate_immutable_fields(kind, old, new)
    return [*errors, *find_forbidden_changes(kind, old, new)]


def complete_update(kind: str, old: Manifest, new: Manifest) -> Manifest:
    """Return the new manifest as the API server would go on with it. Only a Service's depends on the old one."""
    if kind != "Service" or not isinstance(new.get("spec"), dict):
        return new
    return new | {"spec": complete_service_update(read_field(old.get("spec"), Manifest, {}), new["spec"])}


def find_new_errors(kind: str, old: Manifest, new: Manifest) -> Iterator[Invalid]:
    """An old error is recognised without its indexes, because its item may have moved."""
    errors = list_manifest_errors(kind, new)
    if kind in _ANY_PREFIX_KINDS and not re.search("[/%]", str(new["metadata"].get("generateName"))):
        errors = [error for error in errors if not str(error).startswith("metadata.generateName: Invalid value")]
    old_errors = list_manifest_errors(kind, old) if errors else ()
    known = Counter(_INDEX.sub("", str(error)) for error in old_errors)
    for error in errors:
        known[text := _INDEX.sub("", str(error))] -= 1
        if known[text] < 0:
            yield error


def _list_pod_changes(old: Manifest, new: Manifest, is_resize: bool) -> list[Invalid]:
    if old["spec"] == new["spec"]:
        return []
    before = {"preemptionPolicy": "PreemptLowerPriority"} | _fill_pod_defaults(old["spec"])
    kept = {name: before[name] for name in ("priority", "preemptionPolicy") if name in before}
    return list(validate_pod_update(before, kept | _fill_pod_defaults(new["spec"]), is_resize=is_resize))


def _fill_pod_defaults(stated: Manifest) -> Manifest:
    """Return a pod's spec with the defaults that `are_equivalent` does not know, or takes from a mutable field."""
    spec = fill_spec_defaults("Pod", copy_without_nulls(stated))
    spec["serviceAccountName"] = spec.get("serviceAccountName") or spec.get("serviceAccount") or "default"
    pod_resources.set_defaults({"spec": spec})
    default_ports(spec)
    add_default_tolerations(spec)
    fill_pull_policies(spec)
    return spec


def fill_pull_policies(spec: Manifest) -> None:
    """Give a pod's containers their default pull policies, which outlast a change of their images."""
    for container in (*spec.get("containers", ()), *spec.get("initContainers", ())):
        if not container.get("imagePullPolicy"):
            container["imagePullPolicy"] = list_defaults(container, "containers")["imagePullPolicy"]
