"""Reconciles Deployments in a simulation: creates and scales their ReplicaSets, and prunes old ones."""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from typing import cast

from msgspec import to_builtins

from scheduler.engine.clock import from_rfc3339, to_rfc3339
from scheduler.engine.controllers.creation import iterate_hashes, validate_and_add
from scheduler.engine.controllers.names import generate_uid
from scheduler.engine.controllers.pod_views import owned_pods
from scheduler.engine.controllers.revisions import select_change_cause
from scheduler.engine.controllers.writing import write_counts
from scheduler.engine.objects import KubernetesObject, ObjectKey, ReplicaSet, Workload, decode, merge_patch
from scheduler.engine.objects.base import Manifest, namespace_of
from scheduler.engine.objects.kinds import owner_reference
from scheduler.engine.state.deadlines import get_next_deadline_us
from scheduler.engine.state.objects import patch
from scheduler.engine.state.owners import controller_of, guess_deployment
from scheduler.engine.state.policies import check_creation, check_patch
from scheduler.engine.state.policy_rulings import has_policies
from scheduler.engine.state.removal import remove
from scheduler.engine.state.state import SimulationState
from scheduler.engine.validation.equivalence import are_equivalent
from scheduler.engine.values.defaults import DEFAULT_HISTORY_LIMIT
from scheduler.engine.values.integers import parse_whole_number
from scheduler.engine.workloads.deployment import (
    ReplicaSetState,
    plan_replica_set_sizes,
    plan_resize,
    resolve_rollout_limits,
)
from scheduler.engine.workloads.deployment_conditions import (
    CREATED,
    DEADLINE_EXCEEDED,
    UPDATED,
    plan_conditions,
    read_completed_set,
    read_conditions,
    set_reason,
)
from scheduler.engine.workloads.owned import OwnedPods
from scheduler.engine.workloads.pod_identity import HASH

DESIRED_REPLICAS_ANNOTATION, MAX_REPLICAS_ANNOTATION = (
    "deployment.kubernetes.io/desired-replicas",
    "deployment.kubernetes.io/max-replicas",
)
REVISION = "deployment.kubernetes.io/revision"
_REVISION_HISTORY = "deployment.kubernetes.io/revision-history"
_MAX_HISTORY_LENGTH = 2_000  # characters, as `maxRevHistoryLengthInChars` in Kubernetes


def reconcile_deployment(state: SimulationState, key: ObjectKey, workload: Workload) -> int:
    """Reconcile a Deployment's ReplicaSets. Return the delay in µs until its next reconcile, or 0 if none is needed."""
    assert state.owners is not None
    spec, sets, seq = workload.spec, _replica_sets(state, key), state.seq
    earlier_sets = sets
    inputs = spec, select_change_cause(workload), [(one.metadata, one.spec) for one in sets.values()]
    if (name := state.owners.current_sets.get(key, inputs)) is None:
        name, sets = _roll_out(state, key, workload, sets)
        # Pods that become available change the sizes only during a rollout.
        if state.seq == seq and _is_rolled_out(workload, sets, name):
            state.owners.current_sets.put(key, inputs, name)
    pods = {one: owned_pods(state, ("ReplicaSet", key[1], one)) for one in sets}
    if len(sets) > 1:
        limit = DEFAULT_HISTORY_LIMIT if spec.revision_history_limit is None else spec.revision_history_limit
        _prune_replica_sets(state, sets, pods, name, limit)
    status, wait_us = _count_pods(pods, name, spec.min_ready_seconds or 0, state.now_us)
    start = "" if sets is earlier_sets else _name_start(earlier_sets.get(name), sets.get(name))
    strategy = spec.strategy or {}
    if strategy.get("type") == "Recreate" and read_completed_set(workload.status) in sets.keys() - {name}:
        # A real controller reports the rollout, and so starts its deadline, only once the old pods are gone.
        start = "" if _is_recreate_blocked(strategy, pods, name) else start or UPDATED
    if conditions := plan_conditions(workload, status, name if name in sets else "", start, state.now_us):
        status["conditions"] = conditions
    write_counts(state, key, status)
    return wait_us


def _name_start(before: ReplicaSet | None, after: ReplicaSet | None) -> str:
    """Return the reason with which a rollout to this ReplicaSet has just begun, or ""."""
    if after is None:
        return ""
    if before is None:
        return "" if after.spec.replicas else CREATED  # one with replicas was only missing from the input
    return UPDATED if _read_revision(before) != _read_revision(after) else ""


def fail_overdue_rollouts(state: SimulationState) -> None:
    """Report the Deployments whose deadline has come. As in Kubernetes, nothing else happens to them."""
    next_us = get_next_deadline_us(state)
    if next_us is None or next_us > state.now_us:
        return
    for key in sorted(key for key, due_us in state.work.deadlines.dump() if due_us <= state.now_us):
        deployment = cast(Workload, state.cluster.get(*key))
        conditions = read_conditions(deployment.status)
        current = find_template_set(deployment, _replica_sets(state, key))
        set_reason(conditions, DEADLINE_EXCEEDED, deployment, current or "", state.now_us)
        patch(state, key[0], deployment, {"status": {"conditions": list(conditions.values())}})


def _roll_out(
    state: SimulationState, key: ObjectKey, workload: Workload, sets: dict[str, ReplicaSet]
) -> tuple[str, dict[str, ReplicaSet]]:
    """Create and scale the ReplicaSets. Return the current one's name, and all of them as they were before scaling."""
    spec = workload.spec
    replicas, strategy = 1 if spec.replicas is None else spec.replicas, spec.strategy or {}
    if not sets:
        for manifest in iterate_missing_replica_sets(state, key, workload, state.list_namespace("Pod", key[1])):
            validate_and_add(state, "ReplicaSet", manifest)
        sets = _replica_sets(state, key)
    name = _new_name(state, workload, sets)
    is_new = state.cluster.get("ReplicaSet", key[1], name) is None
    if is_new and not spec.paused:
        manifest = _manifest(state, key, workload, name, max(map(_read_revision, sets.values()), default=0) + 1)
        if has_policies(state):
            _check_new_replica_set(state, key, workload, sets, manifest)
        validate_and_add(state, "ReplicaSet", manifest)
        sets = _replica_sets(state, key)
    elif not is_new and (annotations := _plan_annotations(workload, sets, name)):
        patch(state, "ReplicaSet", sets[name], {"metadata": {"annotations": annotations}})
        sets = _replica_sets(state, key)
    sizes = _plan_sizes(state, key, workload, sets, name)
    for other, size in sizes.items():
        is_created = is_new and other == name  # a real ReplicaSet is created with its first size
        if size != sets[other].spec.replicas and not is_created:
            check_patch(state, ("ReplicaSet", key[1], other), {"spec": {"replicas": size}})
    _scale(state, sets, sizes, replicas, replicas + resolve_rollout_limits(strategy, replicas).surge)
    return name, sets


def _is_held(workload: Workload, sets: dict[str, ReplicaSet]) -> bool:
    """Return whether the Deployment is paused and has not been scaled since, so that no ReplicaSet changes."""
    replicas = 1 if workload.spec.replicas is None else workload.spec.replicas
    active = [replica_set for replica_set in sets.values() if replica_set.spec.replicas] or sets.values()
    desired = (_number(replica_set.annotations.get(DESIRED_REPLICAS_ANNOTATION)) for replica_set in active)
    return bool(workload.spec.paused) and all(number in (None, replicas) for number in desired)


def _plan_annotations(workload: Workload, sets: dict[str, ReplicaSet], name: str) -> dict[str, str]:
    """Return what the current ReplicaSet lacks: the change's cause and, after a rollback, the latest revision."""
    wanted, latest = select_change_cause(workload), max(map(_read_revision, sets.values()), default=0)
    if _read_revision(sets[name]) < latest:
        wanted[REVISION] = str(latest + 1)
        if REVISION in sets[name].annotations:
            wanted[_REVISION_HISTORY] = _extend_history(sets[name].annotations)
    return {key: text for key, text in wanted.items() if sets[name].annotations.get(key) != text}


def _extend_history(annotations: Mapping[str, str]) -> str:
    """Return a reused ReplicaSet's earlier revisions with its present one. The oldest go if they do not fit."""
    history = ",".join(filter(None, (annotations.get(_REVISION_HISTORY), annotations[REVISION])))
    return history[-_MAX_HISTORY_LENGTH - 1 :].partition(",")[2] if len(history) > _MAX_HISTORY_LENGTH else history


def _plan_sizes(
    state: SimulationState, key: ObjectKey, workload: Workload, sets: dict[str, ReplicaSet], name: str
) -> dict[str, int]:
    """Return the next size of each ReplicaSet, of which `name` is the current one. A paused one is only scaled."""
    if _is_held(workload, sets):
        return {}
    spec = workload.spec
    replicas, strategy = 1 if spec.replicas is None else spec.replicas, spec.strategy or {}
    pods = {one: owned_pods(state, ("ReplicaSet", key[1], one)) for one in sets}
    seconds = {one: (spec if one == name else sets[one].spec).min_ready_seconds or 0 for one in sets}
    found = {one: _read_replica_set(sets[one], pods[one], seconds[one], state.now_us) for one in sets}
    if spec.paused:
        *older, latest = (found[other] for other in sorted(sets, key=lambda other: _read_revision(sets[other])))
        return plan_resize(replicas, strategy, latest, older)
    sizes = plan_replica_set_sizes(
        replicas, strategy, found[name], [one for other, one in found.items() if other != name]
    )
    if _is_recreate_blocked(strategy, pods, name):
        sizes[name] = found[name].replicas
    return sizes


def _check_new_replica_set(
    state: SimulationState, key: ObjectKey, workload: Workload, sets: dict[str, ReplicaSet], manifest: Manifest
) -> None:
    """Raise Denied if an admission policy denies the ReplicaSet with the replicas that it starts with."""
    new = cast(ReplicaSet, decode("ReplicaSet", manifest))
    size = _plan_sizes(state, key, workload, sets | {new.name: new}, new.name).get(new.name, 0)
    check_creation(state, "ReplicaSet", merge_patch(manifest, {"spec": {"replicas": size}}))


def _is_rolled_out(workload: Workload, sets: dict[str, ReplicaSet], name: str) -> bool:
    """Return whether the ReplicaSet `name` is meant to have all replicas, and the others none."""
    replicas = 1 if workload.spec.replicas is None else workload.spec.replicas
    return name in sets and all(one.spec.replicas == (replicas if other == name else 0) for other, one in sets.items())


def iterate_missing_replica_sets(
    state: SimulationState, key: ObjectKey, workload: Workload, among: Iterable[KubernetesObject]
) -> Iterator[Manifest]:
    """Yield the ReplicaSets of a Deployment whose pods were imported without them, which avoid duplicate pods."""
    candidates = {  # each Deployment reads all pods of its namespace, so a cheap test comes first
        pod.metadata.name: pod
        for pod in among
        for reference in pod.metadata.owner_references or ()
        if reference.name.startswith(key[2])
    }
    pods = sorted(candidates.values(), key=lambda pod: pod.metadata.creation_timestamp or "")
    sizes = Counter(owner for pod in pods if (owner := controller_of(pod)) and guess_deployment(owner) == key)
    for revision, owner in enumerate([owner for owner in sizes if state.cluster.get(*owner) is None], 1):
        manifest = _manifest(state, key, workload, owner[2], revision)
        manifest["spec"]["replicas"] = sizes[owner]
        yield manifest


def _new_name(state: SimulationState, workload: Workload, sets: dict[str, ReplicaSet]) -> str:
    """Return the name of the ReplicaSet for the Deployment's current template, which may not exist yet."""
    if found := find_template_set(workload, sets):
        return found
    names = (f"{workload.name}-{suffix}" for suffix in iterate_hashes(workload.spec.template or {}))
    return next(name for name in names if state.cluster.get("ReplicaSet", namespace_of(workload), name) is None)


def find_template_set(workload: Workload, sets: dict[str, ReplicaSet]) -> str | None:
    """Return the name of the latest ReplicaSet that has the Deployment's template."""
    template = _without_hash(workload.spec.template or {})
    templates = {name: _without_hash(sets[name].spec.template or {}) for name in sorted(sets)}
    equal = [name for name, other in templates.items() if other == template]
    equal = equal or [name for name, other in templates.items() if are_equivalent(other, template, "template")]
    return max(equal, key=lambda name: _read_revision(sets[name]), default=None)


def _read_revision(replica_set: ReplicaSet) -> int:
    return _number(replica_set.annotations.get(REVISION)) or 0


def _without_hash(template: Manifest) -> Manifest:
    metadata = template.get("metadata") or {}
    return {**template, "metadata": {**metadata, "labels": {**(metadata.get("labels") or {}), HASH: ""}}}


def _is_recreate_blocked(strategy: Manifest, pods: dict[str, OwnedPods], name: str) -> bool:
    """Return whether the Recreate strategy must wait for old pods to be deleted before it
    scales up the new ReplicaSet.
    """
    return strategy.get("type") == "Recreate" and any(len(given) for one, given in pods.items() if one != name)


def _replica_sets(state: SimulationState, key: ObjectKey) -> dict[str, ReplicaSet]:
    assert state.owners is not None
    keys = state.owners.of(key, "ReplicaSet")
    return {one[2]: found for one in keys if isinstance(found := state.cluster.get(*one), ReplicaSet)}


def _read_replica_set(one: ReplicaSet, pods: OwnedPods, seconds: int, now_us: int) -> ReplicaSetState:
    created = one.metadata.creation_timestamp
    return ReplicaSetState(
        name=one.name,
        replicas=1 if one.spec.replicas is None else one.spec.replicas,
        available=pods.available(seconds, now_us),
        created_us=from_rfc3339(created) if created else 0,
        desired=_number(one.annotations.get(DESIRED_REPLICAS_ANNOTATION)),
        most=_number(one.annotations.get(MAX_REPLICAS_ANNOTATION)),
    )


def _number(text: str | None) -> int | None:
    return parse_whole_number(text or "", 10)


def _scale(state: SimulationState, sets: dict[str, ReplicaSet], sizes: dict[str, int], desired: int, most: int) -> None:
    """Set each ReplicaSet's replicas and its desired-replicas and max-replicas annotations, if they have changed."""
    annotations = {DESIRED_REPLICAS_ANNOTATION: str(desired), MAX_REPLICAS_ANNOTATION: str(most)}
    for name, size in sizes.items():
        one = sets[name]
        is_noted = not size or all(one.annotations.get(label) == text for label, text in annotations.items())
        if one.spec.replicas != size:
            patch(state, "ReplicaSet", one, {"spec": {"replicas": size}, "metadata": {"annotations": annotations}})
        elif not is_noted:
            patch(state, "ReplicaSet", one, {"metadata": {"annotations": annotations}})


def _prune_replica_sets(
    state: SimulationState, sets: dict[str, ReplicaSet], pods: dict[str, OwnedPods], name: str, limit: int
) -> None:
    unused = [one for one in sets if one != name and not len(pods[one]) and not sets[one].spec.replicas]
    for one in unused[: max(len(unused) - limit, 0)]:
        remove(state, "ReplicaSet", sets[one].namespace or "default", one, cause="history")


def _count_pods(pods: dict[str, OwnedPods], new: str, seconds: int, now_us: int) -> tuple[Manifest, int]:
    """Return the Deployment's status, and the time in µs until the next pod becomes available, or 0."""
    updated = len(pods[new].active) if new in pods else 0
    status = {"replicas": 0, "updatedReplicas": updated, "readyReplicas": 0, "availableReplicas": 0}
    waits = []
    for pod in pods.values():
        status["replicas"] += len(pod.active)
        status["readyReplicas"] += pod.ready
        status["availableReplicas"] += pod.available(seconds, now_us)
        if left := pod.wait_us(seconds, now_us):
            waits.append(left)
    return status, min(waits) if waits else 0


def _manifest(state: SimulationState, key: ObjectKey, workload: Workload, name: str, revision: int) -> Manifest:
    """Build a new ReplicaSet with 0 replicas for the Deployment's template, selecting its pods by pod-template-hash."""
    template, selector = workload.spec.template or {}, to_builtins(workload.spec.selector) or {}
    label = {HASH: name.rpartition("-")[2]}
    metadata = template.get("metadata") or {}
    labels = {**(metadata.get("labels") or {}), **label}
    return {
        "apiVersion": "apps/v1",
        "kind": "ReplicaSet",
        "metadata": {
            "name": name,
            "namespace": key[1],
            "labels": labels,
            "annotations": {REVISION: str(revision), **select_change_cause(workload)},
            "creationTimestamp": to_rfc3339(state.now_us),
            "ownerReferences": [owner_reference(key[0], workload)],
            "uid": generate_uid(state, "ReplicaSet", key[1], name),
        },
        "spec": {
            "replicas": 0,
            "selector": {**selector, "matchLabels": {**(selector.get("matchLabels") or {}), **label}},
            "minReadySeconds": workload.spec.min_ready_seconds or 0,
            "template": {**template, "metadata": {**metadata, "labels": labels}},
        },
    }
