"""Relates custom resources to the cluster: finds their running pods, and builds workloads that stand in for them."""

import itertools
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from typing import cast

import msgspec

from scheduler.analysis.caveats.records import Caveat, Mention
from scheduler.analysis.workloads.summaries import find_controller, find_pod_controller, list_owners
from scheduler.engine.admission.new_pods import is_unapplied
from scheduler.engine.admission.pod_security import find_violations
from scheduler.engine.controllers.creation import digest
from scheduler.engine.errors import Invalid
from scheduler.engine.formatting import list_some
from scheduler.engine.objects import KINDS, ObjectKey, Opaque, Pod, Workload, api_kind, copy_without_nulls, get_kind
from scheduler.engine.objects.base import REDUCED_ANNOTATION, Manifest, get_controller, get_key, read_field
from scheduler.engine.objects.kinds import identify_manifest
from scheduler.engine.objects.pods import STAND_IN_LABEL as STAND_IN_LABEL
from scheduler.engine.objects.pods import is_active
from scheduler.engine.objects.uniteddeployment import OPENYURT_NOTE, is_openyurt
from scheduler.engine.operators.demand import find_related, get_operator, read_demand
from scheduler.engine.operators.groups import CONTAINER_LISTS, Demand, PodGroup
from scheduler.engine.operators.placement import drop_unknown_rules
from scheduler.engine.operators.table import Update
from scheduler.engine.state.operator_pods import find_pod_operator
from scheduler.engine.state.owners import MANAGED, is_orphan
from scheduler.engine.state.pod_security import get_standard
from scheduler.engine.state.state import SimulationState
from scheduler.engine.validation import validate

_ROLLED_OUT = "podium.dev/rolled-out"
_RESTRICTED_POD = {"runAsNonRoot": True, "seccompProfile": {"type": "RuntimeDefault"}}
_RESTRICTED_CONTAINER = {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}}


@dataclass
class Running:
    """What runs of a group: its simulated workloads, and the pods that the operator controls directly."""

    workloads: dict[ObjectKey, Workload] = field(default_factory=dict)
    pods: list[Pod] = field(default_factory=list)

    @property
    def replicas(self) -> int:
        wanted = (workload.spec.replicas for workload in self.workloads.values())
        return len(self.pods) + sum(1 if number is None else number for number in wanted)

    def __bool__(self) -> bool:
        return bool(self.workloads or self.pods)


def describe_replacements(pods: Iterable[Pod]) -> list[str]:
    """Return the assumptions about the operators that replace these pods."""
    kinds = {owner.kind for pod in pods if find_pod_operator(pod) and (owner := get_controller(pod))}
    return [f"The {kind} controller runs, and replaces a deleted pod with a copy." for kind in sorted(kinds)]


def get_resource(state: SimulationState, key: ObjectKey) -> Manifest | None:
    found = state.cluster.get(*key)
    return None if found is None else {"kind": api_kind(key[0]), **msgspec.to_builtins(found)}


def list_resources(state: SimulationState) -> Iterator[Manifest]:
    """Yield the custom resources whose kinds Podium has no type for."""
    for kind in [kind for kind in state.cluster.objects if kind not in KINDS]:
        for resource in state.objects(kind):
            if isinstance(resource, Opaque) and REDUCED_ANNOTATION in resource.annotations:
                manifest = msgspec.to_builtins(resource)
                yield {"kind": api_kind(kind), **manifest}


def read_stored_demand(state: SimulationState, resource: Manifest) -> Demand:
    related = find_related(resource)
    return read_demand(resource, get_resource(state, related) if related else None)


def mark_rolled_out(spec: object) -> dict[str, str]:
    """Return the annotation of a resource whose operator's reaction to this spec has been simulated."""
    return {_ROLLED_OUT: digest(spec)}


def is_rolled_out(resource: Opaque) -> bool:
    return mark_rolled_out(resource.spec).items() <= resource.annotations.items()


def find_running(state: SimulationState, key: ObjectKey, groups: list[PodGroup]) -> list[Running]:
    """Return what runs of each of a resource's groups. A workload or pod belongs to the first group that it matches."""
    found = [Running() for _ in groups]

    def match(member: ObjectKey, labels: dict[str, str], *, is_named: bool = False) -> Running | None:
        is_owned = key in list_owners(state, member)
        for group, running in zip(groups, found, strict=True):
            if member[0] != "Job" or group.kind == "Job":
                has_labels = group.labels and group.labels.items() <= labels.items()
                has_name = labels.get(STAND_IN_LABEL) == digest(key, group.name) or (
                    is_named and member[2] == group.name
                )
                if has_labels or has_name or (is_owned and group.is_only):
                    return running
        return None

    for member, workload in _list_operated_workloads(state, key[1]):
        metadata = read_field((workload.spec.template or {}).get("metadata"), Manifest, {})
        owners = workload.metadata.owner_references or ()
        is_named = any((owner.kind, owner.name) == (api_kind(key[0]), key[2]) for owner in owners)
        labels = read_field(metadata.get("labels"), dict, {})
        # Some operators set no owner, so their workload needs both the name and the labels of a group.
        candidates = (group.labels for group in groups if group.labels and group.name == member[2])
        is_operated = owners or any(wanted.items() <= labels.items() for wanted in candidates)
        running = match(member, labels, is_named=is_named) if is_operated else None
        if running is not None:
            running.workloads[member] = workload
    for pod in cast(list[Pod], state.list_namespace("Pod", key[1])):
        if is_active(pod) and not is_orphan(pod) and not _is_simulated(state, find_pod_controller(state, pod)):
            running = match(get_key("Pod", pod), pod.labels)
            if running is not None:
                running.pods.append(pod)
    return found


def owns_pods(state: SimulationState, key: ObjectKey) -> bool:
    return bool(find_running(state, key, [PodGroup("", "Job", 0, {}, is_only=True)])[0])


def _list_operated_workloads(state: SimulationState, namespace: str) -> Iterator[tuple[ObjectKey, Workload]]:
    """Yield the workloads that have no simulated owner, except old ReplicaSets and finished Jobs."""
    for kind in MANAGED:
        for workload in state.list_namespace(kind, namespace):
            key = get_key(kind, workload)
            if isinstance(workload, Workload) and not workload.is_finished:
                is_old = kind == "ReplicaSet" and workload.spec.replicas == 0
                if not is_old and find_controller(state, key) == key:
                    yield key, workload


def _is_simulated(state: SimulationState, key: ObjectKey) -> bool:
    return key[0] in MANAGED and state.cluster.get(*key) is not None


def build_stand_in(state: SimulationState, resource: Manifest, group: PodGroup) -> Manifest:
    """Return a built-in workload, owned by the resource, that creates the group's pods. Raises Invalid."""
    key = identify_manifest(resource)
    selector = {STAND_IN_LABEL: digest(key, group.name)}
    stem = group.name.lower() if len(group.name) <= 40 else f"{group.name[:30].lower()}{selector[STAND_IN_LABEL]}"
    name = _name_stand_in(state, key[1], stem, group)
    template = complete_template(state, key[1], group)
    template["metadata"]["labels"] = template["metadata"].get("labels", {}) | selector
    template["spec"]["restartPolicy"] = "Never" if group.kind == "Job" else "Always"
    spec: Manifest = {"selector": {"matchLabels": selector}, "template": template}
    if group.kind == "Job":
        spec = {"parallelism": group.replicas, "completions": group.replicas, "template": template}
    elif group.kind != "DaemonSet":
        spec["replicas"] = group.replicas
    if group.kind == "StatefulSet":
        spec |= {"podManagementPolicy": "Parallel", "volumeClaimTemplates": group.claims}
    elif group.kind == "Deployment" and group.update:
        spec["strategy"] = build_strategy(group.update)
    owner = {"apiVersion": resource["apiVersion"], "kind": resource["kind"], "name": key[2], "controller": True}
    metadata = {"name": name, "namespace": key[1], "ownerReferences": [owner | {"uid": f"uid-{key[1]}-{key[2]}"}]}
    manifest = {"apiVersion": get_kind(group.kind).api_version, "kind": group.kind, "metadata": metadata, "spec": spec}
    if errors := validate(group.kind, manifest):
        raise errors[0]
    return manifest


def _name_stand_in(state: SimulationState, namespace: str, stem: str, group: PodGroup) -> str:
    """Return a free name that says what it is. Only to find the volumes of earlier pods does it take the real name."""
    claims = (f"{claim['metadata']['name']}-{group.name}-0" for claim in group.claims)
    has_volumes = any(state.cluster.get("PersistentVolumeClaim", namespace, claim) for claim in claims)
    numbered = (f"{stem}-stand-in-v{number}" for number in itertools.count(2))
    for name in itertools.chain([group.name] if has_volumes else [], [f"{stem}-stand-in"], numbered):
        is_taken = state.cluster.get(group.kind, namespace, name) or state.pod(f"{namespace}/{name}-0")
        if not is_taken:
            break
    return name


def build_strategy(update: Update) -> Manifest:
    limits = {"maxSurge": update.max_surge, "maxUnavailable": update.max_unavailable}
    rolling = {"type": "RollingUpdate", "rollingUpdate": copy_without_nulls(limits)}
    return {"type": "Recreate"} if update.type == "Recreate" else rolling


def complete_template(state: SimulationState, namespace: str, group: PodGroup) -> Manifest:
    """Return a copy of the template with the security fields that its operator may add. Raises Invalid."""
    template: Manifest = copy_without_nulls(group.template)
    pod = {"apiVersion": "v1", "kind": "Pod", **template, "metadata": template["metadata"] | {"name": "pod"}}
    if errors := validate("Pod", pod):
        raise errors[0]
    if _lacks_security_fields(state, namespace, group):
        spec = template["spec"]
        spec["securityContext"] = _RESTRICTED_POD | read_field(spec.get("securityContext"), Manifest, {})
        for container in (container for name in CONTAINER_LISTS for container in spec.get(name, ())):
            stated = read_field(container.get("securityContext"), Manifest, {})
            container["securityContext"] = _RESTRICTED_CONTAINER | stated
    return template


def relax_demand(resource: Manifest, demand: Demand, found: list[Running]) -> Demand:
    """Turn the rules that select by unknown labels into gaps. Pods that are updated in place show all their labels."""
    operator, groups, gaps = get_operator(resource), list(demand.groups), list(demand.gaps)
    for index, (group, running) in enumerate(zip(demand.groups, found, strict=True)):
        if operator and operator.pods and group.replicas and (not running or group.starts_beside_old):
            groups[index], more = drop_unknown_rules(operator, resource, group, demand.groups)
            gaps += more
    return Demand(groups, list(dict.fromkeys(gaps)))


def list_gaps(state: SimulationState, resource: Manifest, demand: Demand) -> list[str]:
    """Return what is not known about the new pods of a resource."""
    operator, namespace = get_operator(resource), identify_manifest(resource)[1]
    is_doubtful = not (operator and operator.is_restricted) and any(
        _lacks_security_fields(state, namespace, group) for group in demand.groups
    )
    return [*demand.gaps, *(["whether its pods meet the namespace's Pod Security standard"] * is_doubtful)]


def describe_gaps(resource: Manifest, gaps: list[str]) -> str:
    return judge_gaps(resource, gaps).text


def judge_gaps(resource: Manifest, gaps: list[str]) -> Caveat:
    operator = get_operator(resource)
    if operator and operator.pods is not None:
        return Caveat.unknown("operator-setting", f"This is not simulated: {list_some(gaps)}.")
    text = f"It may create or change pods that Podium cannot size ({list_some(gaps)}). Describe its kind with "
    if is_openyurt(resource.get("apiVersion", ""), resource["kind"]):
        text = f"{OPENYURT_NOTE}. {text}"
    return Caveat.unknown("unknown-operator", text, Mention("operators"), ".")


def _lacks_security_fields(state: SimulationState, namespace: str, group: PodGroup) -> bool:
    standard = None if group.is_exact else get_standard(state, namespace)
    return standard is not None and any(found.is_omission for found in find_violations(group.template, standard))


def plan_unapplied(state: SimulationState) -> Iterator[tuple[Manifest, list[Manifest], list[str]]]:
    """Yield each unapplied custom resource with the stand-ins that it lacks, and what is not known about its pods."""
    for resource in list_resources(state):
        if "uid" in resource["metadata"] or not is_unapplied(resource):
            continue
        demand, stand_ins = read_stored_demand(state, resource), []
        found = find_running(state, identify_manifest(resource), demand.groups) if demand.groups else []
        demand = relax_demand(resource, demand, [Running() for _ in found])
        try:
            absent = [group for group, running in zip(demand.groups, found, strict=True) if not running]
            stand_ins = [
                build_stand_in(state, resource, group) for group in absent if group.replicas and not group.after
            ]
            gaps = list_gaps(state, resource, demand)
        except Invalid as error:
            gaps = [f"its pod template ({error})"]
        yield resource, stand_ins, gaps
