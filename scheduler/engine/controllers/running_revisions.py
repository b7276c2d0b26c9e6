"""Records the template that an imported workload ran until its first edit, if the input's revisions lack it.

An update in place needs that template, and a rollback its revision's name. It also shows that pods are old before
a controller has seen the edit.
"""

from scheduler.engine.controllers.creation import spec_of, validate_and_add
from scheduler.engine.controllers.revisions import KIND, find_revision, is_edited
from scheduler.engine.controllers.writing import status_of
from scheduler.engine.objects import ControllerRevision, KubernetesObject, ObjectKey
from scheduler.engine.objects.base import Manifest, read_field
from scheduler.engine.objects.kinds import owner_reference
from scheduler.engine.objects.patch import build_merge_patch
from scheduler.engine.objects.uniteddeployment import PATCH_ANNOTATION
from scheduler.engine.objects.uniteddeployment_status import read_updated_revision
from scheduler.engine.state.objects import patch
from scheduler.engine.state.state import SimulationState
from scheduler.engine.uniteddeployment.templates import includes_template, is_same_template
from scheduler.engine.values.syntax import check_dns_subdomain


def record_running_revision(state: SimulationState, key: ObjectKey, old: KubernetesObject) -> None:
    """Call this after updating the workload `key` from `old`."""
    new = state.cluster.get(*key)
    assert new is not None
    name, template = _read_running_revision(key[0], old), spec_of(old).get("template")
    if not name or not template or template == spec_of(new).get("template"):
        return
    data = {"spec": {"template": template}}
    revision = find_revision(state, key, name)
    if revision is None:
        validate_and_add(state, KIND, _build_revision(key, old, name, data))
        return
    is_respelled = is_same_template(key[0], revision.template, spec_of(new).get("template"))
    if not is_respelled and _lacks_fields(key[0], revision, template):
        patch(state, KIND, revision, {"data": build_merge_patch(revision.data or {}, data)})


def _read_running_revision(kind: str, workload: KubernetesObject) -> str:
    """Return the revision that the status gives for the present template, or "" if it describes an earlier one."""
    status = status_of(workload)
    if is_edited(workload):
        return ""
    if kind == "UnitedDeployment":
        name = read_updated_revision(status) or read_field(status.get("currentRevision"), str, "")
    else:
        name = read_field(status.get("updateRevision"), str, "")
    return "" if check_dns_subdomain(name) else name


def _lacks_fields(kind: str, revision: ControllerRevision, template: Manifest) -> bool:
    if not revision.is_imported or "text" in (revision.data or {}):
        return False
    if is_same_template(kind, revision.template, template):
        return False
    return not revision.template or includes_template(kind, template, revision.template)


def _build_revision(key: ObjectKey, workload: KubernetesObject, name: str, data: Manifest) -> Manifest:
    """Build it in the form of an imported revision. When it was created is not known."""
    metadata: Manifest = {"name": name, "namespace": key[1], "ownerReferences": [owner_reference(key[0], workload)]}
    if PATCH_ANNOTATION in workload.annotations:
        metadata["annotations"] = {PATCH_ANNOTATION: workload.annotations[PATCH_ANNOTATION]}
    return {"apiVersion": "apps/v1", "kind": KIND, "metadata": metadata, "data": data}
