"""The labels that controllers add to a pod's template, and the other marks of a stateful or an indexed pod."""

import hashlib

from scheduler.engine.objects import LabelSelector, Workload, merge_patch
from scheduler.engine.objects.base import Manifest, get_key, read_field
from scheduler.engine.objects.pods import JOB_NAME_LABELS, JOB_UID_LABELS
from scheduler.engine.objects.uids import derive_uid
from scheduler.engine.values.integers import parse_whole_number
from scheduler.engine.values.suffixes import SUFFIX_LENGTH
from scheduler.engine.values.syntax import check_label_value
from scheduler.engine.workloads.clone_set import INSTANCE_ID
from scheduler.engine.workloads.indexes import INDEX_LABEL

HASH, REVISION_HASH = "pod-template-hash", "controller-revision-hash"
POD_INDEX, POD_NAME = "apps.kubernetes.io/pod-index", "statefulset.kubernetes.io/pod-name"
TEMPLATE_GENERATION = "pod-template-generation"
REPLICA_LABELS = frozenset({POD_INDEX, POD_NAME, INSTANCE_ID, INDEX_LABEL})
"""The labels whose value differs for each pod of a workload."""
_GENERATION_ANNOTATION = "deprecated.daemonset.template.generation"
_MAX_LABEL_LENGTH = 63
_INDEX_VARIABLE = {
    "name": "JOB_COMPLETION_INDEX",
    "valueFrom": {"fieldRef": {"apiVersion": "v1", "fieldPath": f"metadata.labels['{INDEX_LABEL}']"}},
}


def list_controller_labels(kind: str, workload: Workload, name: str, revision: str) -> dict[str, str]:
    """Return the labels that the pod `name` has beyond its template's, apart from a Job's index."""
    match kind:
        case "Job":
            return _list_job_labels(workload)
        case "StatefulSet" | "AdvancedStatefulSet":
            return {REVISION_HASH: revision, POD_NAME: name, POD_INDEX: name.rpartition("-")[2]}
        case "CloneSet":
            return {
                REVISION_HASH: revision,
                HASH: revision.rpartition("-")[2],
                INSTANCE_ID: name[-SUFFIX_LENGTH:].strip("-."),
            }
        case "DaemonSet":
            return {REVISION_HASH: revision, TEMPLATE_GENERATION: str(read_template_generation(workload))}
    return {}


def build_host_fields(kind: str, workload: Workload, name: str) -> dict[str, str]:
    """Return the fields by which a StatefulSet's pod has its DNS name, whatever its template says."""
    if kind not in ("StatefulSet", "AdvancedStatefulSet"):
        return {}
    return {"hostname": name, "subdomain": read_field(workload.spec.service_name, str, "")}


def read_template_generation(daemon_set: Workload) -> int:
    return parse_whole_number(daemon_set.annotations.get(_GENERATION_ANNOTATION, "")) or 1


def format_uid_label(uid: str) -> str:
    """A UID that Podium derives from a name may be too long for a label."""
    return hashlib.blake2b(uid.encode(), digest_size=16).hexdigest() if check_label_value(uid) else uid


def generate_job_labels(name: str, uid: str) -> dict[str, str]:
    """Return what the API server adds to a Job's template."""
    short_name = name[:_MAX_LABEL_LENGTH].rstrip("-.")
    return dict.fromkeys(JOB_UID_LABELS, format_uid_label(uid)) | dict.fromkeys(JOB_NAME_LABELS, short_name)


def _list_job_labels(job: Workload) -> dict[str, str]:
    """Only a Job with `manualSelector` can select by other labels than the generated ones, and it gets none."""
    generated = generate_job_labels(job.name, job.uid or derive_uid(get_key("Job", job)))
    selector = job.pod_selector or LabelSelector()
    selected = selector.match_labels or {}
    keys = {*selected, *(requirement.key for requirement in selector.match_expressions or ())}
    if not keys <= generated.keys():
        return {}
    stated = (job.pod_template.get("metadata") or {}).get("labels") or {}
    return {key: value for key, value in (generated | selected).items() if key not in stated}


def add_completion_index(template: Manifest, job_name: str, index: str) -> Manifest:
    """Return the template of an Indexed Job's pod."""
    spec = read_field(template.get("spec"), Manifest, {})
    containers = {
        field: [_add_index_variable(container) for container in spec[field]]
        for field in ("initContainers", "containers")
        if spec.get(field)
    }
    metadata = {"labels": {INDEX_LABEL: index}, "annotations": {INDEX_LABEL: index}}
    return merge_patch(template, {"metadata": metadata, "spec": {"hostname": f"{job_name}-{index}", **containers}})


def _add_index_variable(container: Manifest) -> Manifest:
    variables = read_field(container.get("env"), list[Manifest], [])
    if any(variable.get("name") == _INDEX_VARIABLE["name"] for variable in variables):
        return container
    return container | {"env": [*variables, _INDEX_VARIABLE]}
