"""Creates pods, claims and other objects for controllers."""

import hashlib
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from functools import partial
from itertools import count
from typing import Any, cast

import msgspec

from scheduler.engine.admission.admission import CONTEXT_KINDS, Context, admit
from scheduler.engine.admission.rejections import Rejected, get_rejection_code
from scheduler.engine.admission.requests import Request
from scheduler.engine.clock import to_rfc3339
from scheduler.engine.cluster.pod_groups import POD_GROUP
from scheduler.engine.commands import AddObject
from scheduler.engine.controllers.injection import get_injected, inject
from scheduler.engine.controllers.kubelet import start_assigned_pod
from scheduler.engine.controllers.kubelet_admission import (
    find_rejection,
    has_enough_rejected_pods,
    make_room,
    reject_pod,
)
from scheduler.engine.controllers.names import generate_uid
from scheduler.engine.controllers.pod_views import shorten_as_pods_do
from scheduler.engine.controllers.volumes import CLAIM, sync_claim
from scheduler.engine.errors import Invalid
from scheduler.engine.events import EventRecorded
from scheduler.engine.objects import (
    KubernetesObject,
    ObjectKey,
    PersistentVolumeClaim,
    Pod,
    Workload,
    decode,
    key_of,
    merge_patch,
)
from scheduler.engine.objects.base import Manifest, get_controller, get_key, namespace_of, read_field
from scheduler.engine.objects.kinds import owner_reference
from scheduler.engine.objects.sensitive_values import mask_copy
from scheduler.engine.state.dependencies import check_dependencies
from scheduler.engine.state.job_status import is_indexed
from scheduler.engine.state.objects import add, create_resource_claims
from scheduler.engine.state.pod_level_gate import drops_pod_level_resources
from scheduler.engine.state.pod_security import check_pod_security
from scheduler.engine.state.policies import Policies, check_creation
from scheduler.engine.state.removal import remove_namesake_claim
from scheduler.engine.state.state import SimulationState
from scheduler.engine.state.write_requests import build_copy_creation, build_creation
from scheduler.engine.validation import validate
from scheduler.engine.values.suffixes import encode_suffix
from scheduler.engine.volumes.claims import claim_name
from scheduler.engine.workloads.actions import PodCreation
from scheduler.engine.workloads.daemon_template import pod_template
from scheduler.engine.workloads.indexes import INDEX_LABEL
from scheduler.engine.workloads.pod_identity import (
    REVISION_HASH,
    add_completion_index,
    build_host_fields,
    list_controller_labels,
)

MAX_PODS = 150_000
"""The pod count at which controllers stop creating pods. Source: the Kubernetes docs' limit in cluster-large."""

MESSAGE_LENGTH = 1024
"""The maximum length of a Kubernetes event's message, as in the API server."""


class ReconcileFailed(Invalid):
    """Raised when a reconcile fails after recording its error as an event. The reconcile is retried later."""


def spec_of(workload: KubernetesObject) -> Manifest:
    """Return the workload's spec as a plain dict with the manifest's field names."""
    plain: Manifest = msgspec.to_builtins(workload)
    return plain.get("spec") or {}


def digest(*parts: Any) -> str:
    """Return a deterministic 10-character hash of the arguments. No sensitive value in them affects it."""
    text = msgspec.json.encode(mask_copy(parts), order="sorted")
    value = int.from_bytes(hashlib.blake2b(text, digest_size=8).digest(), "little")
    return encode_suffix(value, 10)


def iterate_hashes(template: Manifest) -> Iterator[str]:
    """Yield the hashes that can name a revision. Those that differ only in sensitive values take them in turn."""
    yield digest(template)
    yield from (digest(template, number) for number in count(1))


def make_pod(
    state: SimulationState,
    policies: Policies,
    owner: ObjectKey,
    template: Manifest,
    name: str,
    labels: dict[str, str],
    like: Manifest | None = None,
) -> Manifest:
    """Create a pod for a workload. If the API server would reject it, record FailedCreate and raise ReconcileFailed.

    That is also raised if the kubelet of the template's `nodeName` rejects the pod.
    Return the admitted manifest. Pass it as `like` for further replicas in the same reconcile, to skip their admission.
    """
    try:
        if like is None or len(state.pods) >= MAX_PODS:
            admitted = admit_pod(state, policies, build_pod(state, owner, template, name, labels))
        else:
            uid = generate_uid(state, "Pod", owner[1], name)
            admitted = {**like, "metadata": {**like["metadata"], "name": name, "uid": uid}}
            _check_policies(state, policies, admitted)
    except Invalid as error:
        record_event(state, owner, "Warning", "FailedCreate", f"Error creating: {error}")
        raise ReconcileFailed(str(error)) from error
    node_name = admitted["spec"].get("nodeName")
    rejection = find_rejection(state, cast(Pod, decode("Pod", admitted)), node_name) if node_name else None
    if rejection and has_enough_rejected_pods(state, owner):
        raise ReconcileFailed(rejection.message)
    admitted["metadata"]["creationTimestamp"] = to_rfc3339(state.now_us)
    add(state, AddObject("Pod", admitted))
    key = f"{owner[1]}/{name}"
    if rejection:
        reject_pod(state, state.pods[key], rejection)
        raise ReconcileFailed(rejection.message)
    create_ephemeral_claims(state, policies, state.pods[key])
    create_resource_claims(state, state.pods[key])
    if node_name:
        make_room(state, state.pods[key])
        start_assigned_pod(state, state.pods[key])
    return admitted


def make_first_replica(
    state: SimulationState, policies: Policies, owner: ObjectKey, workload: Workload, name: str, labels: dict[str, str]
) -> Manifest:
    """Create the first pod of a reconcile as `make_pod` does, but reuse an earlier admission with equal inputs."""
    assert state.owners is not None
    group = _find_job_group(state, workload) if owner[0] == "Job" else ""
    template = workload.spec.template or {}
    loses_resources = "resources" in (template.get("spec") or ()) and drops_pod_level_resources(state)
    context = _list_admission_objects(state), state.settings.behavior, loses_resources
    inputs = workload.metadata, workload.spec, labels, get_injected(state, owner), group, context
    if (earlier := state.owners.replicas.get(owner, inputs)) is not None:
        try:
            check_dependencies(state, earlier)
        except Invalid:
            earlier = None  # so that the error names the new pod
    admitted = make_pod(state, policies, owner, template, name, labels, earlier)
    state.owners.replicas.put(owner, inputs, admitted)
    return admitted


def admit_pod(state: SimulationState, policies: Policies, manifest: Manifest) -> Manifest:
    """Return the pod's manifest as the API server would store it. Raises Invalid if the API server would reject it."""
    name = manifest["metadata"]["name"]
    if state.cluster.get(*key_of("Pod", manifest)) is not None:
        raise Invalid(f"pods {name!r} already exists")
    try:
        if len(state.pods) >= MAX_PODS:
            raise Invalid(f"there are {MAX_PODS:,} pods already, and no more are made")
        if errors := validate("Pod", manifest):
            raise errors[0]
        admitted = admit("Pod", manifest, build_admission_context(state))
    except Invalid as error:
        raise Rejected(f"Pod {name!r} is invalid: {error}", code=get_rejection_code(error)) from error
    check_dependencies(state, admitted)
    _check_policies(state, policies, admitted)
    return admitted


def _check_policies(state: SimulationState, policies: Policies, pod: Manifest) -> None:
    check_pod_security(state, pod["metadata"].get("namespace") or "default", pod)
    policies.check_replica(pod)
    if state.cluster.objects.get("ResourceQuota") or state.cluster.objects.get("LimitRange"):
        policies.charge(cast(Pod, decode("Pod", pod)))


def admit_claim(state: SimulationState, policies: Policies, template: Manifest, **metadata: Any) -> Manifest | None:
    """Return the admitted manifest of a new claim built from a template, or None if
    the claim exists. Raises Invalid.
    """
    manifest: Manifest = {
        "apiVersion": "v1",
        "kind": CLAIM,
        "metadata": read_field(template.get("metadata"), Manifest, {}) | metadata,
    }
    manifest["spec"] = template.get("spec") or {}
    if state.cluster.get(*key_of(CLAIM, manifest)) is not None:
        return None
    if errors := validate(CLAIM, manifest):
        raise errors[0]
    admitted = admit(CLAIM, manifest, build_admission_context(state))
    check_creation(state, CLAIM, admitted)
    policies.charge(cast(PersistentVolumeClaim, decode(CLAIM, admitted)))
    return admitted


def list_claim_templates(workload: Workload) -> list[Manifest]:
    """Return a StatefulSet's claim templates, with its selector's labels, which the controller adds to each claim."""
    labels = workload.pod_selector.match_labels if workload.pod_selector else None
    templates = workload.spec.volume_claim_templates or []
    return [merge_patch(template, {"metadata": {"labels": labels}}) for template in templates] if labels else templates


def create_claim(state: SimulationState, policies: Policies, template: Manifest, **metadata: Any) -> None:
    if manifest := admit_claim(state, policies, template, **metadata):
        add(state, AddObject(CLAIM, manifest))
        sync_claim(state, key_of(CLAIM, manifest), is_new=True)


def create_ephemeral_claims(state: SimulationState, policies: Policies, pod: Pod) -> None:
    """Create the claims of a pod's generic ephemeral volumes. Without them the pod stays Pending."""
    for volume in pod.spec.volumes or ():
        if volume.ephemeral and (template := read_field(volume.ephemeral.get("volumeClaimTemplate"), Manifest, {})):
            name, owners = claim_name(pod, volume), [owner_reference("Pod", pod)]
            remove_namesake_claim(state, pod, name or "")
            try:
                create_claim(state, policies, template, name=name, namespace=namespace_of(pod), ownerReferences=owners)
            except Invalid as error:
                record_event(
                    state, get_key("Pod", pod), "Warning", "FailedBinding", f"ephemeral volume {volume.name}: {error}"
                )


def build_pod(
    state: SimulationState, owner: ObjectKey, template: Manifest, name: str, labels: dict[str, str]
) -> Manifest:
    """Build a new pod's manifest from a template, before admission, with every label that its controller sets.

    `labels` has those that a reconcile decides. Without them, the pod has the newest revision, or a Job's first index.
    """
    kind, namespace, _ = owner
    controller = state.cluster.get(*owner)
    assert controller is not None
    if isinstance(controller, Workload):
        revision = labels[REVISION_HASH] if REVISION_HASH in labels else _guess_revision(state, owner, controller)
        labels = list_controller_labels(kind, controller, name, revision) | labels
        if host_fields := build_host_fields(kind, controller, name):
            template = merge_patch(template, {"spec": host_fields})
        if kind == "Job" and is_indexed(controller):
            template = add_completion_index(template, controller.name, labels.get(INDEX_LABEL, "0"))
    metadata, spec = template.get("metadata") or {}, msgspec.to_builtins(template.get("spec") or {})
    finalizers = read_field(metadata["finalizers"], list[str], []) if "finalizers" in metadata else None
    inject(spec, get_injected(state, owner))
    if kind == "Job" and isinstance(controller, Workload) and (group := _find_job_group(state, controller)):
        spec.setdefault("schedulingGroup", {"podGroupName": group})
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {
            "name": name,
            "namespace": namespace,
            "labels": {**(metadata.get("labels") or {}), **labels},
            **({"annotations": metadata["annotations"]} if metadata.get("annotations") else {}),
            **({"finalizers": finalizers} if finalizers else {}),
            "ownerReferences": [owner_reference(kind, controller)],
            "uid": generate_uid(state, "Pod", namespace, name),
        },
        "spec": spec,
        "status": {"phase": "Pending"},
    }


def _guess_revision(state: SimulationState, key: ObjectKey, workload: Workload) -> str:
    """Return the revision label of the workload's next pod, or one that no pod has if its status names none."""
    revision = read_field((workload.status or {}).get("updateRevision"), str, "") or "next"
    return shorten_as_pods_do(state, key, revision) if key[0] == "CloneSet" else revision


def build_pod_request(state: SimulationState, owner: ObjectKey, pod: Pod) -> Request:
    """Return the request with which the pod's controller creates another. Without a template, it has only metadata."""
    workload = state.cluster.get(*owner)
    if isinstance(workload, Workload) and workload.spec.template:
        template = workload.spec.template
        if owner[0] == "DaemonSet":
            template = pod_template(template, pod.node_name)
        manifest = build_pod(state, owner, template, pod.name, {})
        with suppress(Invalid):
            return build_creation(state, "Pod", admit("Pod", manifest, build_admission_context(state)))
    return build_copy_creation(pod)


def _find_job_group(state: SimulationState, job: Workload) -> str:
    """Return the name of the PodGroup that the Job controller puts the Job's pods in, or "".

    Podium does not create it, so the pods of a new Job that asks for more than the basic policy are not simulated.
    """
    for group in state.list_namespace(POD_GROUP, namespace_of(job)):
        if any((owner.kind, owner.name) == ("Job", job.name) for owner in group.metadata.owner_references or ()):
            return group.name
    asked = read_field(job.spec.scheduling, Manifest, {})
    is_gang = "gang" in read_field(asked.get("schedulingPolicy"), Manifest, {})
    return job.name if is_gang or asked.get("schedulingConstraints") or asked.get("resourceClaims") else ""


def create_until_failure(make: Callable[[PodCreation], None], wishes: Iterable[PodCreation]) -> ReconcileFailed | None:
    """Create the pods in order with `make`, stopping at the first failure. Return that error, or None.

    The remaining pods are skipped because they would fail in the same way.
    """
    try:
        for new in wishes:
            make(new)
    except ReconcileFailed as failure:
        return failure
    return None


def build_admission_context(state: SimulationState) -> Context:
    """Build the admission context from the cluster objects that admission plugins look up."""
    drops = partial(drops_pod_level_resources, state)
    return Context.from_objects(_list_admission_objects(state), state.settings.behavior, drops)


def _list_admission_objects(state: SimulationState) -> list[KubernetesObject]:
    found: list[KubernetesObject] = []
    for kind in CONTEXT_KINDS:
        found += state.objects(kind)
    return found


def validate_and_add(state: SimulationState, kind: str, manifest: Manifest) -> None:
    """Validate an object that a controller built, and add it to the cluster. Raises Invalid if validation fails."""
    if errors := validate(kind, manifest):
        raise errors[0]
    add(state, AddObject(kind, manifest))


def record_event(state: SimulationState, about: ObjectKey, kind: str, reason: str, message: str) -> None:
    """Record a Kubernetes event about an object, truncating a long message. `kind` is "Normal" or "Warning"."""
    text = message if len(message) <= MESSAGE_LENGTH else f"{message[: MESSAGE_LENGTH - 1]}…"
    state.emit(EventRecorded(*about, kind, reason, text))


def record_pod_events(state: SimulationState, kind: str, reason: str, messages: Iterable[tuple[Pod, str]]) -> None:
    """Record each message on the first pod of each controller, so that replicas do not flood the log."""
    seen = set()
    for pod, message in messages:
        if (subject := (pod.namespace, get_controller(pod) or pod.name, message)) not in seen:
            seen.add(subject)
            record_event(state, get_key("Pod", pod), kind, reason, message)
