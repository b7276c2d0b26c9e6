"""Takes out of a release the pod-level resources that the cluster's API server would drop."""

from collections.abc import Iterator

from msgspec.structs import replace

from scheduler.analysis.caveats.records import Caveat, format_title, instruct
from scheduler.engine.admission.pod_level_gate import has_pod_level_resources
from scheduler.engine.formatting import list_some
from scheduler.engine.objects.base import Manifest
from scheduler.engine.objects.kinds import identify_manifest
from scheduler.engine.state.pod_level_gate import apply_pod_level_gate
from scheduler.engine.state.state import SimulationState
from scheduler.what_if.question import Question, Release


def drop_from_release(state: SimulationState, question: Question) -> Question:
    """Return the question with its release as the API server would store it, and with a warning if that differs."""
    if (release := question.release) is None:
        return question
    objects, titles = [], []
    for manifest in release.objects:
        stored = apply_pod_level_gate(state, manifest)
        if stored is not manifest and not _find_doubt(state, release, manifest):
            titles.append(format_title(identify_manifest(manifest)))
            manifest = stored
        objects.append(manifest)
    if not titles:
        return question
    text = f"Kubernetes {state.settings.behavior.minor_version} drops the pod-level resources of {list_some(titles)}."
    return replace(question, release=replace(release, objects=objects, warnings=[*release.warnings, text]))


def judge_pod_level_gate(state: SimulationState, release: Release) -> Iterator[Caveat]:
    """Yield an unknown for each object that loses the field in the simulation, but perhaps not in the cluster."""
    for manifest in release.objects:
        if apply_pod_level_gate(state, manifest) is not manifest and (doubt := _find_doubt(state, release, manifest)):
            yield doubt


def _find_doubt(state: SimulationState, release: Release, manifest: Manifest) -> Caveat | None:
    key = identify_manifest(manifest)
    answer = release.server_answers.get(format_title(key))
    if answer and has_pod_level_resources(key[0], {"spec": answer.spec}):
        text = "The API server keeps its pod-level resources, but the simulation drops them in this version."
        return Caveat.about("feature-gate", key, text)
    if not answer and state.settings.behavior.minor_version == "1.31":
        text = "Kubernetes 1.31 has no pod-level resources, so strict validation refuses it. "
        return Caveat.about("feature-gate", key, text, instruct("server_dry_run"), ".")
    return None
