"""The one judge of a client's write, for Podium's Kubernetes API and for what-if's releases.

It refuses only what the state shows to be illegal. Policies, and the quotas of new pods and claims, bind every edit and
are in `policies`. Those on the number of objects are in `object_quotas`, because a release is counted as a whole.
"""

from collections.abc import Iterator
from typing import cast

import msgspec

from scheduler.engine.admission.admission import SYSTEM_PRIORITIES
from scheduler.engine.admission.rejections import Rejected
from scheduler.engine.admission.writes import complete_update, list_change_errors, list_manifest_errors
from scheduler.engine.errors import Invalid
from scheduler.engine.objects import Node, Pod, PriorityClass, RuntimeClass, key_of, merge_patch
from scheduler.engine.objects.base import Manifest
from scheduler.engine.objects.definitions import DEFINITION
from scheduler.engine.objects.nodes import is_linux
from scheduler.engine.state.admin_access import validate_admin_access
from scheduler.engine.state.allocations import read_allocations
from scheduler.engine.state.claim_resizes import validate_claim_update
from scheduler.engine.state.definitions import validate_definition_write
from scheduler.engine.state.dependencies import check_dependencies
from scheduler.engine.state.listing import is_hand_written, is_listed
from scheduler.engine.state.pods_to_delete import validate_pods_to_delete
from scheduler.engine.state.resizes import list_oversized
from scheduler.engine.state.service_addresses import validate_addresses
from scheduler.engine.state.state import SimulationState
from scheduler.engine.validation import gated_fields
from scheduler.engine.validation.equivalence import are_equivalent
from scheduler.engine.validation.rules import forbidden, invalid_value
from scheduler.engine.validation.structs.devices import find_device_changes
from scheduler.engine.validation.structs.jobs import validate_uid_labels


def list_creation_errors(
    state: SimulationState, kind: str, manifest: Manifest, *, is_served: bool = False, is_validated: bool = False
) -> list[Invalid]:
    """Return why the API server would refuse to create an object. A pod must have passed `admit`.

    `is_served` means that Podium is the API server, so a hand-written cluster has nothing but its objects.
    `is_validated` means that a real one has accepted this write by itself, so only conflicts are left.
    """
    _, namespace, name = key_of(kind, manifest)
    home = state.cluster.get("Namespace", "", namespace)
    if home is not None and home.metadata.deletion_timestamp:
        return [Rejected(f"namespace {namespace} is being terminated")]
    if not is_validated and (errors := list_manifest_errors(kind, _apply_gates(state, kind, {}, manifest))):
        return errors
    if kind == "Pod":
        return list(_validate_new_pod(state, manifest, is_complete=is_served and is_hand_written(state)))
    if kind == "Job" and not is_validated:
        return list(validate_uid_labels({}, manifest))
    if not is_validated and (errors := list(validate_admin_access(state, kind, manifest))):
        return errors
    if kind == "Service" and name[0].isdigit() and not (is_validated or state.settings.behavior.relaxed_service_names):
        return [invalid_value("metadata.name", name, "a DNS-1035 label must start with a letter")]
    return list(_find_conflicts(state, kind, {}, manifest, is_served, is_validated))


def list_update_errors(
    state: SimulationState,
    kind: str,
    old: Manifest,
    new: Manifest,
    *,
    is_served: bool = False,
    is_validated: bool = False,
    is_resize: bool = False,
) -> list[Invalid]:
    """Return why the API server would refuse to replace `old` by `new`. A field that `new` lacks is being removed."""
    if is_resize and not is_validated and not _has_resizes(state, old):
        return [forbidden("spec", "a pod's resources cannot change before Kubernetes 1.33. Replace the pod instead")]
    gated = new if is_validated else _apply_gates(state, kind, old, new)
    if not is_validated and (errors := list_change_errors(kind, old, gated, is_resize=is_resize)):
        return errors
    if is_served and not is_validated and (errors := list(find_device_changes(kind, old, new))):
        return errors
    if is_resize and not is_validated and (errors := list(_validate_resize(state, old, new))):
        return errors
    if kind == "Job" and is_served:  # an apply keeps these labels, even where what-if cannot tell who set them
        return list(validate_uid_labels(old, new))
    if kind == "PersistentVolumeClaim":
        return list(validate_claim_update(state, old, new, is_complete=is_served and is_hand_written(state)))
    return list(_find_conflicts(state, kind, old, complete_update(kind, old, new), is_served, is_validated))


def _has_resizes(state: SimulationState, old: Manifest) -> bool:
    """Return whether the pod can be resized: by default, or because its status shows that the feature gate is on."""
    pod = state.cluster.get(*key_of("Pod", old))
    return state.settings.behavior.resizes_pods or (isinstance(pod, Pod) and bool(read_allocations(pod)))


def _validate_resize(state: SimulationState, old: Manifest, new: Manifest) -> Iterator[Invalid]:
    """Yield why a pod on a node cannot be resized. Source: v1.36.3 plugin/pkg/admission/podresize.

    The schedulers of 1.16 and 1.17 count only a pod's spec, so those versions also refuse what exceeds the node.
    """
    before, pod = (msgspec.convert({"spec": manifest["spec"]}, Pod) for manifest in (old, new))
    node, behavior = state.cluster.get("Node", "", pod.node_name), state.settings.behavior
    if not isinstance(node, Node) or before.spec == pod.spec:
        return
    pairs = zip(before.spec.init_containers or (), pod.spec.init_containers or (), strict=False)
    is_init_resized = any(was.resources != now.resources and not now.restart_policy for was, now in pairs)
    if is_init_resized and not behavior.resizes_init_containers:
        yield forbidden("spec", "resources for non-sidecar init containers are immutable")
    elif behavior.refuses_infeasible_resizes and not is_linux(node):
        system = node.labels["kubernetes.io/os"]
        yield Rejected(f'pod resize is only supported on linux nodes, node "{node.name}" is "{system}"')
    elif (behavior.refuses_infeasible_resizes or behavior.is_classic) and (oversized := list_oversized(pod, node)):
        figures = "; ".join("{}, requested: {}, allocatable: {}".format(*amounts) for amounts in oversized)
        yield Rejected(f"node didn't have enough allocatable resources: {figures}")


def _has_max_unavailable(state: SimulationState, old: Manifest) -> bool:
    """Return whether a StatefulSet's `maxUnavailable` counts: by default, or because an API server has stored one."""
    is_stored = gated_fields.get_max_unavailable(old) is not None and not is_hand_written(state)
    return is_stored or state.settings.behavior.stateful_set_max_unavailable


def _apply_gates(state: SimulationState, kind: str, old: Manifest, new: Manifest) -> Manifest:
    """Return the manifest as the rules should see it, given the feature gates that the state shows."""
    behavior = state.settings.behavior
    if kind == "StatefulSet" and not _has_max_unavailable(state, old):
        new = gated_fields.drop_max_unavailable(new)
    if kind == "StatefulSet" and behavior.may_recreate_stateful_sets and gated_fields.is_recreated(new):
        stored = map(msgspec.to_builtins, state.objects(kind))
        if any(map(gated_fields.is_recreated, stored)):  # the gate is on, and the rules are those of OnDelete
            new = merge_patch(new, {"spec": {"updateStrategy": {"type": "OnDelete"}}})
    return gated_fields.drop_gated_sources(new, behavior)


def _find_conflicts(
    state: SimulationState, kind: str, old: Manifest, new: Manifest, is_served: bool, is_validated: bool
) -> Iterator[Invalid]:
    if kind == "Service":
        yield from validate_addresses(state, old, new, is_served=is_served, is_validated=is_validated)
    elif kind == "StatefulSet" and not is_validated and _has_max_unavailable(state, old):
        yield from gated_fields.validate_max_unavailable(old, new)
    elif kind == "CloneSet" and not is_validated:
        yield from validate_pods_to_delete(state, old, new)
    elif kind == DEFINITION and is_served:  # what-if keeps only a part of one
        yield from validate_definition_write(state, old, new)
    elif kind == "PriorityClass" and new.get("globalDefault") and not old.get("globalDefault"):
        defaults = {other.name for other in state.objects(kind) if cast(PriorityClass, other).global_default}
        if others := defaults - {new["metadata"]["name"]}:
            yield Rejected(f"PriorityClass {min(others)} is already marked as default. Only one default can exist")


def _validate_new_pod(state: SimulationState, pod: Manifest, *, is_complete: bool) -> Iterator[Invalid]:
    """Yield at most one error, as admission stops at its first."""
    spec = pod["spec"]
    try:
        check_dependencies(state, pod, is_complete=is_complete)
        _check_priority(state, spec, is_complete)
        _check_overhead(state, spec)
    except Rejected as error:
        yield error
        return
    if spec.get("ephemeralContainers"):
        yield forbidden("spec.ephemeralContainers", "cannot be set on create")


def _check_priority(state: SimulationState, spec: Manifest, is_complete: bool) -> None:
    """Podium's admission keeps a stated priority, for the sake of imports."""
    classes = {item.name: cast(PriorityClass, item) for item in state.objects("PriorityClass")}
    values = SYSTEM_PRIORITIES | {name: item.value for name, item in classes.items()}
    name = spec.get("priorityClassName", "")
    if name not in values and not (is_complete or is_listed(state, "PriorityClass")):
        return
    values[""] = min((item.value for item in classes.values() if item.global_default), default=0)
    if name not in values:
        raise Rejected(f"no PriorityClass with name {name} was found")
    if spec["priority"] != values[name]:
        raise Rejected(f"priority must not be provided in pod spec; admission computes {values[name]}")


def _check_overhead(state: SimulationState, spec: Manifest) -> None:
    name = spec.get("runtimeClassName", "")
    runtime = cast(RuntimeClass | None, state.cluster.get("RuntimeClass", "", name))
    if "overhead" not in spec or (name and runtime is None):
        return
    defined = runtime.overhead.pod_fixed if runtime and runtime.overhead else None
    if defined is None or not are_equivalent(spec["overhead"], defined, "overhead"):
        raise Rejected("pod rejected: its overhead must be the one that its RuntimeClass defines")
