"""Tries a release under each guess about what the input leaves open. The verdict counts only if all agree."""

from collections import defaultdict
from collections.abc import Sequence
from itertools import combinations

from msgspec.structs import replace

from scheduler.analysis.caveats.records import Caveat, Mention, Parts, format_title, instruct
from scheduler.engine.formatting import list_some
from scheduler.engine.objects import ObjectKey, get_kind
from scheduler.engine.objects.digests import has_redacted_values
from scheduler.engine.objects.kinds import identify_manifest
from scheduler.engine.objects.placeholders import NEEDS_PERMISSION, VIEW_SENSITIVE, has_placeholders
from scheduler.engine.simulation.simulation import Simulation
from scheduler.what_if.question import Question
from scheduler.what_if.releases.masked_values import hides_values, list_uncompared_resources, may_roll_back
from scheduler.what_if.releases.tools import infer_tool
from scheduler.what_if.releases.updates import Guess, plan_update
from scheduler.what_if.result import VERDICTS, Result, decide_verdict, list_caveats
from scheduler.what_if.solver import Part
from scheduler.what_if.wording.summary import Summary

_QUESTIONS: dict[Guess, tuple[str, Parts]] = {
    Guess.WHOLE_RELEASE: (
        "whether Helm deletes {}, which the manifests lack",
        (instruct("scope", "whole"), " if they are the whole release, or else ", Mention("scope", "partial"), "."),
    ),
    Guess.FOREIGN_FIELDS: (
        "whether the fields of {} that the manifests lack are removed or kept",
        (
            "The input does not show who set them. Read the cluster with podium dump, or ",
            instruct("server_dry_run"),
            ".",
        ),
    ),
    Guess.CHANGED_VALUES: (
        "whether the redacted values of {} change",
        ("They were dropped without digests that this installation can compare. Import the cluster again.",),
    ),
}
_MASKED_QUESTION = "whether the masked values of {} change", (NEEDS_PERMISSION,)


def find_guesses(state: Simulation, question: Question) -> dict[Guess, list[ObjectKey]]:
    """Return the guesses that would change what the release does, each with the objects that it concerns."""
    assert question.release is not None
    tool, guesses = infer_tool(state, question), defaultdict[Guess, list[ObjectKey]](list)
    if tool.missing and not question.release_scope:
        guesses[Guess.WHOLE_RELEASE] = list(tool.missing)
    for manifest in question.release.objects:
        key = identify_manifest(manifest)
        live = state.cluster.get(*key)
        if live is None or tool.is_hook(manifest):
            continue
        if get_kind(key[0]).is_workload or has_redacted_values(live) or has_placeholders(live):
            plain = plan_update(state, key, manifest, question.release, tool, ()).guesses
            for guess in plain | plan_update(state, key, manifest, question.release, tool, plain).guesses:
                guesses[guess].append(key)
    for key in list_uncompared_resources(state, question.release):
        guesses[Guess.CHANGED_VALUES].append(key)
    return guesses


def plan_guesses(state: Simulation, question: Question) -> list[tuple[str, ...]]:
    """Return every combination of the guesses, starting with none."""
    guesses = sorted(guess.value for guess in find_guesses(state, question))
    return [chosen for size in range(len(guesses) + 1) for chosen in combinations(guesses, size)]


def combine_guesses(state: Simulation, question: Question, parts: Sequence[Part]) -> Part:
    """Return the first result if all verdicts agree, or else the worst as `unknown`, with what it depends on."""
    task, result = parts[0] if len(parts) == 1 else _choose_result(state, question, parts)
    return task, _doubt_rollbacks(state, question, result)


def _doubt_rollbacks(state: Simulation, question: Question, result: Result) -> Result:
    """A return to an older template keeps its pods, so it can succeed where the rollout that was played fails."""
    assert question.release is not None
    manifests = {identify_manifest(manifest): manifest for manifest in question.release.objects}
    titles = [format_title(key) for key, manifest in manifests.items() if may_roll_back(state, key, manifest)]
    if not titles:
        return result
    text = f"It depends on whether {list_some(titles)} returns to the template of its older pods. {NEEDS_PERMISSION}"
    result = replace(result)
    result.set_caveats([Caveat.unknown("depends-on-guess", text), *list_caveats(result)])
    result.verdict = decide_verdict(result.caveats, result.workloads)
    result.record_summary(Summary("The outcome is unknown").add(text))
    return result


def _choose_result(state: Simulation, question: Question, parts: Sequence[Part]) -> Part:
    verdicts = {frozenset(task.target): result.verdict for task, result in parts}
    guesses = find_guesses(state, question)
    is_masked = any(hides_values(state, key) for key in guesses.get(Guess.CHANGED_VALUES, ()))

    def rank(part: Part) -> tuple[int, ...]:
        task, result = part
        may_miss_rollout = is_masked and Guess.CHANGED_VALUES not in task.target
        return VERDICTS.index(result.verdict), may_miss_rollout, -result.nodes_added, len(task.target)

    task, result = min(parts, key=rank)
    decisive, assumptions, result = [], [], replace(result)
    for guess, keys in guesses.items():
        is_about_masks = is_masked and guess is Guess.CHANGED_VALUES
        subject, advice = _MASKED_QUESTION if is_about_masks else _QUESTIONS[guess]
        subject = subject.format(list_some(map(format_title, keys)))
        if any(verdict != verdicts[assumed ^ {guess}] for assumed, verdict in verdicts.items()):
            decisive.append(Caveat.unknown("depends-on-guess", f"It depends on {subject}. ", *advice))
        elif is_about_masks:
            text = f"This assumes that masked values of {list_some(map(format_title, keys))} change."
            result.extend_summary(text)
            text = f"{subject}, which needs the permission {VIEW_SENSITIVE}"
            assumptions.append(Caveat.not_checked("masked-value", text))
        else:
            assumptions.append(Caveat.assumption("independent-of-guess", f"The verdict does not depend on {subject}."))
    result.set_caveats([*decisive, *list_caveats(result), *assumptions])
    result.verdict = decide_verdict(result.caveats, result.workloads)
    if decisive:
        result.record_summary(Summary("The release may not fit").add(decisive[0].list_parts()))
    return task, result
