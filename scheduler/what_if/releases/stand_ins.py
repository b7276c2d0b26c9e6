"""Rolls out one group of a custom resource's pods, through the workloads that run them or ones that stand in."""

import math
from dataclasses import dataclass, replace

import msgspec

from scheduler.analysis.caveats.records import Caveat, format_title
from scheduler.analysis.playing import operators
from scheduler.analysis.workloads.desired import FINAL_REPLICAS, SUPERSEDES, is_stand_in
from scheduler.analysis.workloads.summaries import Obstacle, summarize_workload
from scheduler.engine.admission.admission import admit
from scheduler.engine.admission.requests import Request
from scheduler.engine.controllers import injection
from scheduler.engine.controllers.creation import admit_pod, build_admission_context
from scheduler.engine.errors import Invalid
from scheduler.engine.objects import ObjectKey, Pod, Workload
from scheduler.engine.objects.base import Manifest, get_controller, get_key
from scheduler.engine.objects.kinds import identify_manifest, owner_reference
from scheduler.engine.objects.patch import reset_pod
from scheduler.engine.objects.placeholders import fill_placeholders
from scheduler.engine.operators.groups import CONTAINER_LISTS, PodGroup, patch_template
from scheduler.engine.operators.table import Update
from scheduler.engine.state.operator_pods import find_pod_operator
from scheduler.engine.state.policies import Policies
from scheduler.engine.state.stopping import never_stops
from scheduler.engine.validation.equivalence import are_equivalent
from scheduler.what_if.releases.reviews import review_object
from scheduler.what_if.result import Status
from scheduler.what_if.verdicts.assessment import Assessment, explain_obstacle

_RESTARTED = "podium.dev/restarted"


@dataclass
class Rollout:
    """The change from `old` to `group`, whose pods so far are `running`. Without `is_changed`, it is only scaled.

    `is_redacted`: the cluster's templates may lack their sensitive values, so equal ones prove nothing.
    `keeps_values`: masked values are taken to equal those of the release.
    """

    assessment: Assessment
    resource: Manifest
    group: PodGroup
    old: PodGroup | None
    running: operators.Running
    is_changed: bool
    is_redacted: bool
    keeps_values: bool = False
    _replaces_pods: bool = False
    _canary: ObjectKey | None = None
    _is_started: bool = False
    _created: ObjectKey | None = None

    @property
    def key(self) -> ObjectKey:
        return identify_manifest(self.resource)

    @property
    def is_waiting(self) -> bool:
        """Whether it has yet to start, because other groups must complete first."""
        return bool(self.group.after) and not self._is_started

    @property
    def can_complete(self) -> bool:
        """Whether it has started, and all the pods that it has created are ready or have completed."""
        if self._created is None:
            return self._is_started
        return summarize_workload(self.assessment.run.after, self._created).ready >= self.group.replicas

    def complete(self) -> None:
        """Remove the group's new Job as if it had completed, so that its room is free."""
        assessment, run, key = self.assessment, self.assessment.run, self._created
        if key is None:
            return
        try:
            for pod in summarize_workload(run.after, key).pods[:1]:  # it is gone before pods are reviewed
                manifest = {"apiVersion": "v1", "kind": "Pod", **reset_pod(msgspec.to_builtins(pod))}
                review_object(assessment, self.key, Request(manifest))
        except Invalid as error:
            assessment.add(Caveat.blocker("admission", self.key, "The API server refuses its pods", f": {error}."))
        run.change("delete", key, {"grace_seconds": 0})
        self._created = None
        del assessment.required[key]
        text = f"Its Job {self.group.name} fits, and is assumed to complete before those that depend on it start."
        assessment.add(Caveat.assumption("job-completes", text).attribute(self.key))

    def start(self) -> None:
        """Create or update the group's workloads. Nothing is scheduled yet."""
        self._is_started = True
        try:
            operators.complete_template(self.assessment.run.after, self.key[1], self.group)
            self._start()
        except Invalid as error:
            self._add_unknown("invalid-template", f"Podium cannot build its pods: {error}.")

    def replace_pods(self) -> None:
        """Take the steps in which the operator waits for new pods, until one does not get a node."""
        run = self.assessment.run
        if self._canary and self.group.update:
            self._shift_replicas(self._canary, self.group.update)
        if not (self._replaces_pods and self.running.pods):
            return
        run.settle()  # added replicas start first, and so do not take the place of a pod that restarts
        for pod in self.running.pods[: self.group.replicas]:
            if run.is_exhausted or run.after.pod(pod.key) is None:
                continue
            if not self._replace_pod(pod):
                return
            run.settle()
            if pod.key not in run.bound:
                return

    def _replace_pod(self, pod: Pod) -> bool:
        """Replace a pod that the operator controls directly, and return whether the new one is admitted."""
        assessment, run = self.assessment, self.assessment.run
        controller, manifest = assessment.find_controller(pod), reset_pod(run.after.get_manifest(get_key("Pod", pod)))
        manifest |= {"apiVersion": "v1", **patch_template(manifest, self.old, self.group)}
        manifest["metadata"]["uid"] = f"{pod.uid}-{run.after.seq}"
        assessment.required[controller] = "updated"
        if never_stops(run.after, pod):
            assessment.failures[controller] = f"{pod.name} would stay Terminating, because its node is not ready."
            return False
        run.change("delete", get_key("Pod", pod), {"cause": "rescheduled"})
        try:
            run.add("Pod", admit_pod(run.after, Policies(run.after), manifest))
        except Invalid as error:
            assessment.failures[controller] = explain_obstacle(Obstacle.from_error(error))
            return False
        return True

    def _shift_replicas(self, canary: ObjectKey, update: Update) -> None:
        """Grow the new pods to each step's percentage, and only then shrink the old ones to the rest."""
        run, total = self.assessment.run, self.group.replicas
        for percent in (*(step for step in update.steps if isinstance(step, int) and 0 < step < 100), 100):
            wanted, rest = (math.ceil(total * share / 100) for share in (percent, 100 - percent))
            run.change("patch", canary, {"spec": {"replicas": wanted}})
            run.check_demand([summarize_workload(run.after, canary)])
            run.settle()
            if run.is_exhausted or summarize_workload(run.after, canary).scheduled < wanted:
                run.change("patch", canary, {"spec": {"replicas": total}})
                return
            for key, workload in self.running.workloads.items():
                run.change("patch", key, {"spec": {"replicas": min(rest, workload.spec.replicas or 1)}})
            run.settle()

    def _changes_version(self) -> bool:
        """Compare the version label with that of the running template or, if that lacks it, of the old resource."""
        templates = [
            self.group.template,
            *(workload.spec.template or {} for workload in self.running.workloads.values()),
        ]
        new, *old = (
            ((template.get("metadata") or {}).get("labels") or {}).get(self.group.version_label)
            for template in (*templates, self.old.template if self.old else {})
        )
        return bool(new != next(filter(None, old), None))

    def _start(self) -> None:
        if self.group.version_label and self._changes_version():
            self.group = replace(self.group, update=Update(type="Recreate"))
        group, running, update = self.group, self.running, self.group.update
        restarts = self.is_changed and (self.is_redacted or not self._has_same_template())
        if running and restarts and update and update.type == "OnDelete":
            restarts, text = False, f"{format_title(self.key)} keeps its running pods. Only later ones get the change."
            self.assessment.add(Caveat.assumption("operator-keeps-pods", text, subject=self.key))
        if running and restarts and update and update.type == "Unknown":
            self._add_unknown("unknown-strategy", "The way that its operator replaces its pods is not simulated.")
            if group.kind == "Job":
                return
            self.group = replace(group, update=Update(type="Recreate"))  # the least room that any rollout needs
        if not running:
            self._created = self._create(group, "created")
        elif restarts and update and update.steps and group.kind == "Deployment":
            self._canary = self._create(replace(group, replicas=0), "updated", supersedes=True)
        elif restarts and group.starts_beside_old:
            self._create(group, "updated", supersedes=True)
            text = f"{format_title(self.key)} keeps its old pods until all new ones run."
            self.assessment.add(Caveat.assumption("blue-green", text, subject=self.key))
        elif restarts and running.workloads and all(key[0] == "ReplicaSet" for key in running.workloads):
            self._adopt_replica_sets()
        else:
            self._update_in_place(restarts=restarts)
            if restarts and update and update.type == "Recreate":
                for pod in running.pods[: group.replicas]:
                    self._replace_pod(pod)
            else:
                self._replaces_pods = restarts

    def _update_in_place(self, *, restarts: bool) -> None:
        group, running = self.group, self.running
        is_single = len(running.workloads) == 1 and not running.pods
        for key, workload in running.workloads.items():
            scales = is_single and key[0] not in ("DaemonSet", "Job") and group.replicas != running.replicas
            if restarts or scales:
                self._update(key, workload, {"replicas": group.replicas} if scales else {}, restarts=restarts)
        if not is_single and group.replicas < running.replicas:
            self._scale_down(running.replicas - group.replicas)
        if not is_single and group.replicas > running.replicas:
            templates = [workload.spec.template or {} for workload in running.workloads.values()]
            template = patch_template(templates[-1] if templates else _strip(running.pods[-1]), self.old, group)
            self._create(replace(group, replicas=group.replicas - running.replicas, template=template), "updated")

    def _scale_down(self, surplus: int) -> None:
        """Remove replicas that a stand-in or the operator itself controls: the newest first, and a primary last."""
        for key, workload in reversed(self.running.workloads.items()):
            if surplus and is_stand_in(workload) and workload.replicas:
                cut = min(surplus, workload.replicas)
                self._update(key, workload, {"replicas": workload.replicas - cut}, restarts=False)
                surplus -= cut
        pods = sorted(self.running.pods, key=_rank_for_removal)
        kept = pods[: max(len(pods) - surplus, 0)]
        for pod in pods[len(kept) :]:
            self.assessment.required[self.assessment.find_controller(pod)] = "updated"
            self.assessment.run.change("delete", get_key("Pod", pod), {"by": "its operator"})
        self.running.pods = [pod for pod in self.running.pods if pod in kept]

    def _has_same_template(self) -> bool:
        """Return whether the group's pods run from one workload that has its template already."""
        if len(self.running.workloads) != 1 or self.running.pods:
            return False
        live = next(iter(self.running.workloads.values())).spec.template or {}
        if self.keeps_values:
            live, _ = fill_placeholders(live, self.group.template)
        metadata = live.get("metadata") or {}
        labels = {
            name: value
            for name, value in (metadata.get("labels") or {}).items()
            if not name.endswith("pod-template-hash") and name != operators.STAND_IN_LABEL
        }
        return are_equivalent(live | {"metadata": metadata | {"labels": labels}}, self.group.template, "template")

    def _create(self, group: PodGroup, status: Status, *, supersedes: bool = False) -> ObjectKey | None:
        if not group.replicas and status == "created":
            return None
        assessment, state = self.assessment, self.assessment.run.after
        manifest = operators.build_stand_in(state, self.resource, group)
        if self.running.pods and not supersedes:  # it counts with their controller, which may be another resource
            manifest["metadata"]["ownerReferences"] = [msgspec.to_builtins(get_controller(self.running.pods[-1]))]
        annotations = {}
        learned = (injection.get_injected(state, key) for key in self.running.workloads)
        if injected := next(filter(None, learned), None):
            annotations[injection.ANNOTATION] = self._keep_sidecars(injected)
        elif not self.running and (sidecars := assessment.baseline.sidecars.get(self.key[1])):
            annotations[injection.ANNOTATION] = sidecars
        if supersedes:
            assessment.superseded.update(self.running.workloads)
            annotations[SUPERSEDES] = " ".join(f"{kind}/{name}" for kind, _, name in self.running.workloads)
        if supersedes and group.replicas < self.group.replicas:
            annotations[FINAL_REPLICAS] = str(self.group.replicas)
        if annotations:
            manifest["metadata"]["annotations"] = annotations
        assessment.run.add(group.kind, admit(group.kind, manifest, build_admission_context(state)))
        key = identify_manifest(manifest)
        assessment.required[key] = status
        text = f"{format_title(key)} stands in for new pods of {format_title(self.key)}."
        assessment.add(Caveat.assumption("stand-in", text, subject=key))
        return key

    def _update(self, key: ObjectKey, workload: Workload, fields: Manifest, *, restarts: bool) -> None:
        run, update = self.assessment.run, self.group.update
        if key in run.after.ignored_workloads:
            self._add_unknown("missing-template", f"The pod template of {format_title(key)} is not in the input.")
        manifest = run.after.get_manifest(key)
        spec, metadata = manifest["spec"] | fields, manifest["metadata"]
        if restarts:
            template = spec["template"] = patch_template(workload.spec.template or {}, self.old, self.group)
            template["metadata"]["annotations"] = {**template["metadata"].get("annotations", {}), _RESTARTED: "true"}
            if (spec.get("updateStrategy") or {}).get("type") == "OnDelete" or key[0] == "StatefulSet":
                spec["updateStrategy"] = {"type": "RollingUpdate"}  # the operator deletes the pods
            if key[0] == "Deployment" and update:
                spec["strategy"] = operators.build_strategy(update)
            if found := injection.get_injected(run.after, key):
                sidecars = {injection.ANNOTATION: self._keep_sidecars(found)}
                metadata = metadata | {"annotations": metadata.get("annotations", {}) | sidecars}
        run.change("update", key, manifest | {"metadata": metadata, "spec": spec})
        self.assessment.required[key] = "updated"

    def _adopt_replica_sets(self) -> None:
        """Hand the operator's ReplicaSets to a stand-in Deployment, which scales them down within its limits."""
        run = self.assessment.run
        key = self._create(replace(self.group, kind="Deployment"), "updated", supersedes=True)
        assert key is not None
        deployment = run.after.cluster.get(*key)
        assert deployment is not None
        for member in self.running.workloads:
            manifest = run.after.get_manifest(member)
            metadata = manifest["metadata"] | {"ownerReferences": [owner_reference("Deployment", deployment)]}
            run.change("update", member, manifest | {"metadata": metadata})

    def _keep_sidecars(self, injected: Manifest) -> str:
        """Return the annotation for what webhooks added to the running pods, without the group's own containers."""
        spec = self.group.template["spec"]
        own = {container["name"] for name in CONTAINER_LISTS for container in spec.get(name, ())}
        sidecars = {
            name: [container for container in injected.get(name, ()) if container.get("name") not in own]
            for name in CONTAINER_LISTS
        }
        return msgspec.json.encode({name: value for name, value in (injected | sidecars).items() if value}).decode()

    def _add_unknown(self, code: str, cause: str) -> None:
        self.assessment.add(Caveat.about(code, self.key, cause))


def _rank_for_removal(pod: Pod) -> tuple[bool, bool, int, str]:
    """Return a sort key that puts last the pods which an operator removes first."""
    operator = find_pod_operator(pod)
    roles = operator.switchover if operator else None
    is_primary = roles is not None and pod.labels.get(roles.label) == roles.primary
    return not is_primary, not pod.node_name, len(pod.name), pod.name


def _strip(pod: Pod) -> Manifest:
    """Return a template for another replica like this pod, without its node and its own claims."""
    spec = reset_pod(msgspec.to_builtins(pod))["spec"]
    volumes = [volume for volume in spec.get("volumes", ()) if "persistentVolumeClaim" not in volume]
    return {"metadata": {"labels": pod.labels}, "spec": spec | {"volumes": volumes}}
