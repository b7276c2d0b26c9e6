"""Finds a subset's pod template as the API server has stored it before, so that rewriting it starts no rollout."""

from collections.abc import Iterator

from scheduler.engine.controllers.deployments import HASH
from scheduler.engine.controllers.revisions import list_revisions
from scheduler.engine.objects import ObjectKey, ReplicaSet, Workload, merge_patch
from scheduler.engine.objects.base import Manifest
from scheduler.engine.objects.uniteddeployment import PATCH_ANNOTATION
from scheduler.engine.state.objects import owners_of
from scheduler.engine.state.state import SimulationState
from scheduler.engine.uniteddeployment.defaulting import get_nested
from scheduler.engine.uniteddeployment.pod_fields import drop_unknown_fields
from scheduler.engine.uniteddeployment.templates import includes_template, is_same_template

_RESTARTED = "kubectl.kubernetes.io/restartedAt"


def find_stored_template(state: SimulationState, key: ObjectKey, workload: Workload, rendered: Manifest) -> Manifest:
    """Return the present or earlier pod template that the `rendered` workload would be stored with, or else its own.

    What an imported template has beyond the same revision and patch is taken for defaults, which would be added again.
    """
    wanted: Manifest = rendered["spec"]["template"]
    if wanted == workload.pod_template:
        return wanted
    known, patch = drop_unknown_fields(wanted), rendered["metadata"]["annotations"][PATCH_ANNOTATION]
    history = list(_list_history(state, key))
    recorded_patches = (recorded for template, recorded in history if template == workload.pod_template)
    present_patch = next(recorded_patches, workload.annotations.get(PATCH_ANNOTATION))
    for template, recorded_patch in ((workload.pod_template, present_patch), *history):
        if _is_stored_alike(key[0], drop_unknown_fields(template), known):
            return template
        is_restarted = _RESTARTED in get_nested(template, "metadata", "annotations")
        if recorded_patch == patch and not is_restarted and includes_template(key[0], template, known):
            return template
    return wanted


def _is_stored_alike(kind: str, stored: Manifest, wanted: Manifest) -> bool:
    """A StatefulSet gets OpenKruise's defaults from its UnitedDeployment, and otherwise those of Kubernetes."""
    if kind == "StatefulSet" and is_same_template("AdvancedStatefulSet", stored, wanted):
        return True
    return is_same_template(kind, stored, wanted)


def _list_history(state: SimulationState, key: ObjectKey) -> Iterator[tuple[Manifest, str | None]]:
    """Yield the workload's recorded templates, each with its subset's patch. Only imported records have that."""
    for revision in reversed(list_revisions(state, key)):
        yield revision.template, revision.annotations.get(PATCH_ANNOTATION)
    for child in owners_of(state).of(key, "ReplicaSet"):
        if isinstance(replica_set := state.cluster.get(*child), ReplicaSet):
            template = merge_patch(replica_set.pod_template, {"metadata": {"labels": {HASH: None}}})
            yield template, replica_set.annotations.get(PATCH_ANNOTATION)
