"""Applies the custom resources of a release: finds those that change, and has their pods created or replaced."""

from collections.abc import Iterator
from dataclasses import replace

from scheduler.analysis.caveats.new_pods import VERTICAL, describe_change, is_resizing, read_target
from scheduler.analysis.caveats.records import Caveat, format_title, instruct
from scheduler.analysis.playing import operators
from scheduler.analysis.workloads.summaries import find_object, summarize_workload
from scheduler.engine.errors import Invalid
from scheduler.engine.formatting import list_some
from scheduler.engine.objects import KINDS, ObjectKey, api_kind, decode
from scheduler.engine.objects.base import REDUCED_ANNOTATION, Manifest, read_field
from scheduler.engine.objects.kinds import SPEC_DIGESTS_ANNOTATION, identify_manifest
from scheduler.engine.operators.demand import (
    find_related,
    get_operator,
    get_render_command,
    list_gitops_inputs,
    read_demand,
    read_scaling,
)
from scheduler.engine.operators.groups import Demand
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.listing import is_hand_written
from scheduler.engine.state.owners import MANAGED
from scheduler.what_if.question import Release
from scheduler.what_if.releases.autoscaling import list_scaled, predict_replicas
from scheduler.what_if.releases.checks import check_namespace, refuse
from scheduler.what_if.releases.masked_values import changes_visible_fields, is_uncompared
from scheduler.what_if.releases.stand_ins import Rollout
from scheduler.what_if.verdicts.assessment import Assessment

_FLUX_SOURCES = "source.toolkit.fluxcd.io/"


def apply_custom_resources(assessment: Assessment, release: Release, *, keeps_values: bool = False) -> list[Rollout]:
    """Do what the operators of the release's custom resources would. Call it after the other objects are applied.

    With `keeps_values`, masked values are taken to equal those of the release.
    Return the rollouts, for `start_waiting_groups`.
    """
    run = assessment.run
    rollouts = _Resources(assessment, release, keeps_values).plan()
    for rollout in rollouts:
        if not rollout.is_waiting:
            rollout.start()
    _store_resources(assessment, release, rollouts)
    run.check_demand(summarize_workload(run.after, key) for key in assessment.required if key[0] in MANAGED)
    for rollout in rollouts:
        rollout.replace_pods()
    assessment.collect(_judge_objects(assessment, release))
    return rollouts


def start_waiting_groups(assessment: Assessment, rollouts: list[Rollout]) -> None:
    """Start each group that waits for other Jobs, after completing those. Call it once the run has settled.

    A Job that lacks a ready pod does not complete, and is then what the release fails at.
    """
    run = assessment.run
    while not run.is_exhausted:
        turns = ((rollout, _list_awaited(rollout, rollouts)) for rollout in rollouts if rollout.is_waiting)
        if not (due := [(rollout, awaited) for rollout, awaited in turns if all(job.can_complete for job in awaited)]):
            return
        for rollout, awaited in due:
            for job in awaited:
                job.complete()
            rollout.start()
        run.check_demand(summarize_workload(run.after, key) for key in assessment.required if key[0] in MANAGED)
        run.settle()


def _list_awaited(waiting: Rollout, rollouts: list[Rollout]) -> list[Rollout]:
    return [other for other in rollouts if other.group.name in waiting.group.after and other.key == waiting.key]


def _store_resources(assessment: Assessment, release: Release, rollouts: list[Rollout]) -> None:
    """Give the cluster's resources their released specs, so that they ask for the pods that the rollouts make."""
    run = assessment.run
    changed = {rollout.key for rollout in rollouts if rollout.is_changed}
    for released in release.resources:
        key = identify_manifest(released)
        if key not in changed or (live := operators.get_resource(run.after, key)) is None:
            continue
        old_spec = read_field(live.get("spec"), Manifest, {})
        scaled = {"replicas": old_spec["replicas"]} if "replicas" in old_spec else {}
        spec = scaled | read_field(released.get("spec"), Manifest, {})
        if spec != old_spec:
            marks = released["metadata"]["annotations"] | operators.mark_rolled_out(spec)
            metadata = live["metadata"] | {"annotations": live["metadata"].get("annotations", {}) | marks}
            run.change("update", key, live | {"metadata": metadata, "spec": spec})


def judge_removed_resources(assessment: Assessment) -> Iterator[Caveat]:
    """Yield the GitOps resources that the release deletes."""
    for key in sorted(key for key in assessment.deleted if key[0] not in KINDS):
        if command := get_render_command(operators.get_resource(assessment.run.before, key) or {}):
            text = f"The release deletes it. Render it with {command} to see what may go with it."
            yield Caveat.about("gitops", key, text)


class _Resources:
    """The custom resources of a release, and those in the cluster that it affects."""

    def __init__(self, assessment: Assessment, release: Release, keeps_values: bool) -> None:
        self._keeps_values = keeps_values
        self._assessment, self._release, self._state = assessment, release, assessment.run.after
        self._live = {identify_manifest(found): found for found in operators.list_resources(self._state)}
        self._resources = [
            (self._identify(found), found)
            for found in release.others
            if REDUCED_ANNOTATION in found["metadata"].get("annotations", ())
        ]
        self._released = dict(self._resources)
        self._is_redacted = release.meets_no_values or self._state.settings.get_coverage().is_redacted
        self._podless: set[str] = set()

    def plan(self) -> list[Rollout]:
        """Return a rollout for each group of pods that may change, and record what cannot be judged."""
        rollouts, scaled = [], {key for key in list_scaled(self._release) if key[0] not in KINDS}
        for key, resource in (
            *self._resources,
            *(item for item in self._live.items() if item[0] not in self._released),
        ):
            related = find_related(resource)
            is_changed = self._is_changed(key, resource) or (related is not None and self._is_changed(related))
            if (command := get_render_command(resource)) and (is_changed or self._changes_inputs(resource)):
                text = f"What it deploys may change. Render it with {command}, and ask about the output."
                self._assessment.add(Caveat.about("gitops", key, text))
            elif is_changed and self._is_used_source(key, resource):
                text = "What Flux deploys from it may change. Render that with flux build, and ask about the output."
                self._assessment.add(Caveat.about("gitops", key, text))
            elif is_changed or key in scaled:
                rollouts += self._plan_resource(key, resource, is_changed=is_changed)
        for key in sorted(scaled - {rollout.key for rollout in rollouts}):
            text = f"An autoscaler scales {format_title(key)}, whose pods are not known."
            self._assessment.add(Caveat.unknown("unknown-scale-target", text, subject=key))
        if self._podless:
            kinds = list_some(sorted(self._podless), 10)
            text = f"These kinds show no sign of pods, and create or change none: {kinds}."
            self._assessment.add(Caveat.assumption("podless-kinds", text))
        return rollouts

    def _changes_inputs(self, resource: Manifest) -> bool:
        """Return whether the release may change a GitOps resource's source or values. The latter cannot be compared."""
        inputs = set(list_gitops_inputs(resource))
        for manifest in self._release.others if inputs else ():
            kind, metadata = manifest["kind"], manifest["metadata"]
            is_input = (kind, metadata.get("namespace"), metadata.get("name")) in inputs
            if is_input and (kind in ("ConfigMap", "Secret") or self._is_changed(self._identify(manifest))):
                return True
        return False

    def _is_used_source(self, key: ObjectKey, resource: Manifest) -> bool:
        """Return whether this is a source of Flux that resources outside the input may use."""
        if not str(resource.get("apiVersion")).startswith(_FLUX_SOURCES):
            return False
        return key in self._live or not is_hand_written(self._state)

    def _identify(self, resource: Manifest) -> ObjectKey:
        """Return a resource's key. The cluster shows whether its kind is cluster-scoped, and so stored in "default"."""
        kind, namespace, name = identify_manifest(resource)
        return kind, "default" if find_object(self._state, (kind, "", name)) else namespace, name

    def _is_changed(self, key: ObjectKey, resource: Manifest | None = None) -> bool:
        """Return whether the release may change a custom resource's spec, or a workload's template."""
        if key[0] in KINDS:
            old, new = (
                operators.get_resource(state, key) or {} for state in (self._assessment.run.before, self._state)
            )
            return bool(old.get("spec", {}).get("template") != new.get("spec", {}).get("template"))
        released = resource or self._released.get(key)
        if released and key in self._released and key in self._live and is_uncompared(self._state, released):
            return not self._keeps_values or changes_visible_fields(self._live[key], released)
        digests = _get_digests(released)
        return key in self._released and digests.isdisjoint(_get_digests(self._live.get(key)))

    def _read_demand(self, key: ObjectKey, resource: Manifest) -> Demand:
        if "replicas" in (spec := self._live.get(key, {}).get("spec", {})):  # an autoscaler's count survives
            resource = resource | {"spec": {"replicas": spec["replicas"]} | resource.get("spec", {})}
        related = find_related(resource)
        return read_demand(
            resource, related and (self._released.get(related) or operators.get_resource(self._state, related))
        )

    def _plan_resource(self, key: ObjectKey, resource: Manifest, *, is_changed: bool) -> list[Rollout]:
        assessment, state, operator = self._assessment, self._state, get_operator(resource)
        demand, is_known = self._read_demand(key, resource), operator is not None and operator.pods is not None
        running = operators.find_running(state, key, demand.groups) if demand.groups else []
        demand = operators.relax_demand(resource, demand, running)
        gaps = operators.list_gaps(state, resource, demand) if not any(running) else list(demand.gaps)
        if "." not in resource["apiVersion"].rpartition("/")[0] and (demand.groups or gaps):
            text = f"{format_title(key)} asks for pods, but {resource['apiVersion']} has no such kind."
            assessment.add(Caveat.unknown("unknown-kind", text, subject=key))
            return []
        if not is_known and not any(running) and operators.owns_pods(state, key):
            demand, running, gaps = Demand(), [], [*gaps, "it owns pods"]
        is_under_way = any(running) and any(group.after for group in demand.groups)
        if is_under_way:  # a group without pods may have completed, or be yet to start
            gaps.append("the order of its remaining Jobs")
        if gaps and is_changed:
            assessment.add(operators.judge_gaps(resource, gaps).attribute(key))
        if key[0] == VERTICAL and is_resizing(autoscaler := decode(VERTICAL, resource)):
            doubt = Caveat.assumption("resizing-object", describe_change(VERTICAL, key[2]))
            assessment.add(doubt.attribute(read_target(autoscaler)))
            return []
        if not demand.groups:
            self._podless.update([key[0]] if not (gaps or is_known or read_scaling(resource)) else [])
            return []
        try:
            check_namespace(assessment, key)
        except Invalid as error:
            refuse(assessment, key, error)
            return []
        source = "as the operator table says" if is_known else "from the pod templates and requests in it"
        text = f"The {api_kind(key[0])} controller accepts the change, and creates or replaces pods {source}."
        assessment.add(Caveat.assumption("operator-rollout", text, subject=key))
        live = self._live.get(key)
        earlier = (
            operators.read_stored_demand(assessment.run.before, live).groups if live and _get_digests(live) else []
        )
        rollouts = []
        for group, found in zip(demand.groups, running, strict=True):
            if is_under_way and (group.after or not found):
                continue
            replicas = max(group.replicas, found.replicas) if group.is_autoscaled else group.replicas
            if group.is_only:
                predicted = predict_replicas(assessment, key, replicas, self._release, is_changed=is_changed)
                replicas = replicas if predicted is None else predicted
            old = next((old for old in earlier if old.name == group.name), None)
            rollouts.append(
                Rollout(
                    assessment,
                    resource,
                    replace(group, replicas=replicas),
                    old,
                    found,
                    is_changed,
                    self._is_redacted,
                    self._keeps_values,
                )
            )
        return rollouts


def _get_digests(resource: Manifest | None) -> set[str]:
    return (
        set(resource["metadata"].get("annotations", {}).get(SPEC_DIGESTS_ANNOTATION, "").split()) if resource else set()
    )


def _judge_objects(assessment: Assessment, release: Release) -> Iterator[Caveat]:
    for key in (key for key in map(identify_manifest, release.objects) if key[0] == "WorkloadSpread"):
        text = f"WorkloadSpread {key[2]} may change pods, and its controller is not simulated."
        yield Caveat.unknown("workload-spread", text, subject=key)
    yield from _judge_namesakes(assessment.run.before, release)


def _judge_namesakes(before: Simulation, release: Release) -> Iterator[Caveat]:
    """Yield the new objects that name no namespace, and may be meant to update one of their name in another."""
    defaulted = set(release.defaulted)
    judge = Caveat.unknown if release.is_namespace_guessed else Caveat.assumption
    for key in map(identify_manifest, (*release.objects, *release.resources)):
        if f"{api_kind(key[0])}/{key[2]}" not in defaulted or before.cluster.get(*key):
            continue
        if twins := [twin.namespace for twin in before.objects(key[0]) if twin.name == key[2] and twin.namespace]:
            text = f"{format_title(key)} is created anew, although one of that name exists in {list_some(twins)}."
            advice = " To say which is meant, " if release.is_namespace_guessed else " To update that one, "
            yield judge("other-namespace", text, advice, instruct("namespace"), ".", subject=key)
