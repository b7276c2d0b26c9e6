"""Builds the question that asks the same again, with a fix."""

from msgspec.structs import replace

from scheduler.engine.errors import Refused
from scheduler.engine.framework.fixes.change import Patch
from scheduler.engine.framework.fixes.manifests import apply_puts
from scheduler.engine.objects import ObjectKey
from scheduler.engine.objects.kinds import identify_kind
from scheduler.what_if.question import Question, Release
from scheduler.what_if.result import SuggestedFix


def build_rerun(question: Question, fix: SuggestedFix) -> Question:
    """Return the question whose answer, on the same state, the fix promises. Raises Refused if it has none."""
    if (amendment := fix.amendment) is None:
        raise Refused("This fix was not simulated, so the question cannot be asked with it.")
    release = question.release
    for edit in amendment.manifest_edits:
        release = _patch_release(release, edit)
    return replace(question, release=release, amendments=(*question.amendments, amendment), **amendment.options)


def find_manifest(release: Release | None, key: ObjectKey) -> int | None:
    """Return the index of an object among the release's `objects`."""
    for index, manifest in enumerate(release.objects if release else ()):
        metadata = manifest["metadata"]
        if (identify_kind(manifest), metadata.get("namespace") or "", metadata["name"]) == key:
            return index
    return None


def _patch_release(release: Release | None, edit: Patch) -> Release:
    if release is None or (index := find_manifest(release, edit.key)) is None:
        raise Refused("The manifests that this fix changes are not part of the question.")
    objects = list(release.objects)
    objects[index] = apply_puts(objects[index], edit.puts)
    answers = dict(release.server_answers)
    for title, answer in answers.items():
        if answer.key == edit.key and answer.spec is not None:  # it is simulated in place of the manifest's
            answers[title] = replace(answer, spec=apply_puts(objects[index] | {"spec": answer.spec}, edit.puts)["spec"])
    return replace(release, objects=objects, server_answers=answers)
