"""Completes an input from its pods, so that simulated controllers create pods like the real ones."""

from collections.abc import Callable, Iterable
from copy import deepcopy
from functools import cache, partial
from typing import Literal

import msgspec

from scheduler.analysis.caveats.records import Caveat
from scheduler.analysis.playing.due_bindings import find_due_bindings
from scheduler.analysis.workloads.summaries import (
    build_sample_pod,
    find_controller,
    find_top_owner,
)
from scheduler.engine.admission.admission import SYSTEM_PRIORITIES, assign_identity
from scheduler.engine.clock import to_rfc3339
from scheduler.engine.commands import AddObject
from scheduler.engine.controllers import injection
from scheduler.engine.controllers.deployments import iterate_missing_replica_sets
from scheduler.engine.controllers.pod_revisions import has_current_template
from scheduler.engine.controllers.volumes import build_binding_patches
from scheduler.engine.events import Event
from scheduler.engine.objects import ObjectKey, PersistentVolumeClaim, Pod, Workload
from scheduler.engine.objects.base import Manifest, get_key
from scheduler.engine.objects.pods import is_active
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state import objects
from scheduler.engine.state.families import get_families
from scheduler.engine.state.listing import is_listed, is_missing
from scheduler.engine.state.owners import controller_of
from scheduler.engine.state.policies import UNSEEN_USAGE, Policies
from scheduler.engine.validation import validate

RESTORED = "podium.dev/restored"
"""Marks a PriorityClass that the input lacks, and that was rebuilt from its pods."""

PreparingAction = Literal["add", "patch"]


class Preparation:
    """Restores missing PriorityClasses, binds due claims, and records unseen quota usage and what webhooks add to pods.

    `change` must write to `state`.
    `samples` has a typical pod of each controller, and `injected` the top-level owners whose pods have additions.
    `sidecars` has the injection annotation for a new workload, by namespace. With `pods`, only their additions count.
    """

    def __init__(
        self,
        state: Simulation,
        change: Callable[[PreparingAction, ObjectKey, Manifest], object],
        pods: Iterable[Pod] | None = None,
    ) -> None:
        self._state, self._change = state, change
        self._knows_limit_ranges = cache(partial(_knows_limit_ranges, state))
        self.samples = choose_samples(state.pods.values() if pods is None else pods)
        self.injected: set[ObjectKey] = set()
        self.sidecars: dict[str, str] = {}
        self.caveats: list[Caveat] = []
        self.workload_caveats: dict[ObjectKey, Caveat] = {}
        if pods is None:
            self._restore_priority_classes()
            self._record_unseen_usage()
            self._bind_due_claims()
        for owner, pod in self.samples.items():
            self._learn_injection(owner, pod)

    def _restore_priority_classes(self) -> None:
        users = {pod.spec.priority_class_name or "": pod for pod in self._state.pods.values()}
        for name, pod in users.items():
            key = ("PriorityClass", "", name)
            if not name or name in SYSTEM_PRIORITIES or self._state.cluster.get(*key) or is_missing(self._state, *key):
                continue
            manifest: Manifest = {"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass"}
            manifest |= {"metadata": {"name": name, "annotations": {RESTORED: "true"}}, "value": pod.priority}
            if pod.spec.preemption_policy:
                manifest["preemptionPolicy"] = pod.spec.preemption_policy
            self._change("add", key, assign_identity(key[0], manifest, to_rfc3339(self._state.now_us)))
            text = f"PriorityClass {name} is not in the input. Its pods' priority is used."
            self.caveats.append(Caveat.assumption("restored-priority", text, subject=key))

    def _bind_due_claims(self) -> None:
        for key, volume in find_due_bindings(self._state, self._state.start_us).items():
            claim = self._state.cluster.get(*key)
            assert isinstance(claim, PersistentVolumeClaim)
            for patched, patch in build_binding_patches(claim, volume).items():
                self._change("patch", patched, patch)
            text = f"This assumes that the Pending claim {key[1]}/{key[2]} will be bound to volume {volume.name}."
            self.caveats.append(Caveat.assumption("claim-binds", text, subject=key))

    def _record_unseen_usage(self) -> None:
        state = self._state
        if not state.settings.controllers and not state.unseen_quota_usage:
            Policies(state).keep_reported_usage()
        for (namespace, name), usage in sorted(state.unseen_quota_usage.items()):
            key = "ResourceQuota", namespace, name
            quota = state.cluster.get(*key)
            if usage and quota and UNSEEN_USAGE not in quota.annotations:
                annotations = {UNSEEN_USAGE: msgspec.json.encode(usage).decode()}
                self._change("patch", key, {"metadata": {"annotations": annotations}})

    def _learn_injection(self, owner: ObjectKey, pod: Pod) -> None:
        """Compare a pod with its controller's template, so that new pods get the same sidecars."""
        state, namespace = self._state, owner[1]
        workload = state.cluster.get(*owner)
        if not isinstance(workload, Workload) or not has_current_template(state.cluster.objects, owner, workload, pod):
            return
        expected = build_sample_pod(state, owner)
        if expected is None:
            return
        top = find_controller(state, owner)
        if injection.is_resized(pod) and injection.requests_more(pod, expected):
            text = f"{pod.key} was resized in place. A replacement gets its template's requests."
            self.caveats.append(Caveat.assumption("resized-pod", text, subject=get_key("Pod", pod)))
        pod = injection.reset_resources(pod, expected, knows_limit_ranges=self._knows_limit_ranges(namespace))
        additions = injection.find_injected(pod, expected)
        if owner[0] == "DaemonSet":  # its controller pins each pod to a node by affinity
            additions.pop("affinity", None)
        if sidecars := injection.select_sidecars(additions, expected):
            self.sidecars[namespace] = msgspec.json.encode(sidecars).decode()
        if additions and not injection.get_injected(state, owner):
            patch = {"metadata": {"annotations": {injection.ANNOTATION: msgspec.json.encode(additions).decode()}}}
            self._change("patch", injection.find_holder(state, owner, workload), patch)
            self.injected.add(find_top_owner(state, top))
            expected = build_sample_pod(state, owner)
        if expected is None or injection.requests_more(pod, expected):
            text = "Its pods request more than its template does, so new pods may be larger."
            self.workload_caveats[top] = Caveat.unknown("larger-pods", text)


def _knows_limit_ranges(state: Simulation, namespace: str) -> bool:
    return bool(state.list_namespace("LimitRange", namespace)) or is_listed(state, "LimitRange", namespace)


def choose_samples(pods: Iterable[Pod]) -> dict[ObjectKey, Pod]:
    """Return a typical pod of each controller."""
    samples: dict[ObjectKey, Pod] = {}
    for pod in filter(is_active, pods):
        owner = controller_of(pod)
        is_typical = pod.node_name and not injection.is_resized(pod)
        if owner and (is_typical or owner not in samples):
            samples[owner] = pod
    return samples


def list_missing_replica_sets(state: Simulation) -> list[Manifest]:
    """Return the ReplicaSet of each Deployment whose pods all have one that the input lacks."""
    manifests: list[Manifest] = []
    for key, family in get_families(state).by_owner.items():
        if key[0] != "Deployment" or len(family.members) != 1 or not family.pods:
            continue
        if isinstance(workload := family.members.get(key), Workload) and workload.spec.template:
            missing = list(iterate_missing_replica_sets(state, key, workload, family.pods))
            manifests += missing if len(missing) == 1 and not validate("ReplicaSet", missing[0]) else ()
    return manifests


def prepare_object(state: Simulation, action: PreparingAction, key: ObjectKey, body: Manifest) -> list[Event]:
    """Make a change of a `Preparation`, unless an edit has added or deleted the object since."""
    current = state.cluster.get(*key)
    if action == "add" and current is None:
        return state.handle(AddObject(key[0], deepcopy(body)))
    if action == "patch" and current is not None:
        objects.patch(state, key[0], current, body)
    return state.take_emitted()
