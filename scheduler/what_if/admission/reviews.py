"""Predicts what the webhooks and admission policies in the input answer to one request."""

from collections.abc import Collection, Iterator
from dataclasses import dataclass, field, replace
from functools import lru_cache
from typing import Literal

import msgspec

from scheduler.analysis.workloads import find_controller
from scheduler.engine.admission.requests import Request
from scheduler.engine.admission.value_reads import may_read_values
from scheduler.engine.objects import ObjectKey, api_kind, get_kind, merge_patch
from scheduler.engine.objects.admission_policies import (
    Expression,
    MatchResources,
    PolicyBindingSpec,
    PolicySpec,
    ResourceRule,
    Webhook,
)
from scheduler.engine.objects.base import Manifest, read_field
from scheduler.engine.objects.digests import read_digests
from scheduler.engine.objects.placeholders import NEEDS_PERMISSION, has_placeholders
from scheduler.engine.state.state import SimulationState
from scheduler.engine.state.webhooks import (
    MUTATING,
    WEBHOOK_KINDS,
    explain_failing_call,
    find_webhooks,
    get_namespace_labels,
    meets_conditions,
)
from scheduler.what_if.run import Run

POLICY, BINDING = "ValidatingAdmissionPolicy", "ValidatingAdmissionPolicyBinding"
MUTATING_POLICY_KINDS = "MutatingAdmissionPolicy", "MutatingAdmissionPolicyBinding"
_AUTOMOUNT = "automountServiceAccountToken"
_EVERYTHING = ResourceRule(("*",), ("*",), ("*",), ("*/*",))


@dataclass
class Review:
    """`refusal` is the API server's error, `doubt` why there may be one, and `webhooks` those assumed to accept."""

    refusal: str = ""
    doubt: str = ""
    webhooks: list[str] = field(default_factory=list)
    is_mutated: bool = False


def review_request(run: Run, request: Request, *, is_retried: bool = False, lost: Collection[str] = ()) -> Review:
    """Review a request against the cluster before the run. A controller's is retried, and meets the one after it.

    `lost` names nodes whose pods do not answer.
    """
    state, review = run.after if is_retried else run.before, Review()
    labels = get_namespace_labels(run.after, request.namespace)
    registrations = find_webhooks(state, request, labels)
    for _, webhook in registrations:
        earlier = explain_failing_call(run.before, webhook, lost)
        if not (error := earlier and explain_failing_call(state, webhook, lost)):
            review.webhooks.append(webhook.name)
            if earlier and run.disrupted:
                review.doubt = f"It is refused unless the webhook's replaced pods become ready, unlike now: {earlier}."
        elif is_called := meets_conditions(webhook, request, labels):
            review.refusal = error
        elif is_called is None:
            review.doubt = f"It is refused if the webhook's matchConditions hold: {error}."
            review.doubt += _explain_masked(request, webhook)
    mutator = next((webhook.name for key, webhook in registrations if key[0] == MUTATING), "")
    if mutation := doubt_mutation(state, request, labels):
        review.doubt, review.is_mutated = mutation, True
        return review  # what the validating policies see is unknown
    for name, spec in _find_policies(state, request, labels, POLICY, BINDING):
        outcome, detail = _evaluate_policy(spec, request, labels)
        if outcome == "undecided":
            review.doubt = f"{POLICY} {name} may deny it, and Podium cannot evaluate: {detail}"
            if explanation := _explain_masked(request, spec):
                review.doubt += f".{explanation}"
        elif outcome == "deny" and mutator:
            review.doubt = f"{POLICY} {name} denies it, unless the webhook {mutator} changes it first: {detail}"
        elif outcome == "deny" and _may_object_to_token(request, labels, spec):
            review.doubt = f"{POLICY} {name} denies it, unless its ServiceAccount mounts no token: {detail}"
        elif outcome == "deny":
            review.refusal = f"{POLICY} '{name}' denied request: {detail}"
    return review


def _explain_masked(request: Request, rule: Webhook | PolicySpec) -> str:
    """Return a sentence to append if a masked value may be why a rule is undecided, or else ""."""
    if has_placeholders(request.manifest) and may_read_values(rule):
        return f" {NEEDS_PERMISSION}"
    return ""


def _may_object_to_token(request: Request, labels: dict[str, str], spec: PolicySpec) -> bool:
    """Return whether a denial may rest on the token's volume. A ServiceAccount's setting for it is not stored."""
    reads_volumes = any("volume" in rule.expression for rule in (*spec.validations, *spec.variables))
    if not reads_volumes or request.manifest["kind"] != "Pod" or _AUTOMOUNT in request.manifest.get("spec", ()):
        return False
    bare = replace(request, manifest=merge_patch(request.manifest, {"spec": {_AUTOMOUNT: False}}))
    return _evaluate_policy(spec, bare, labels)[0] != "deny"


def _evaluate_policy(spec: PolicySpec, request: Request, labels: dict[str, str]) -> tuple[str, str]:
    expressions = spec.match_conditions, spec.validations, spec.variables
    return _decide(msgspec.json.encode((request, labels)), *expressions, ignores_errors=spec.failure_policy == "Ignore")


def review_deletion(run: Run, old: Manifest, lost: Collection[str] = ()) -> Review:
    return review_request(run, Request(old, "DELETE", old, is_partial=True), lost=lost)


def build_stored_manifest(state: SimulationState, key: ObjectKey) -> Manifest:
    identity = {"apiVersion": get_kind(key[0]).api_version, "kind": api_kind(key[0])}
    stored: Manifest = msgspec.to_builtins(state.cluster.get(*key))
    return identity | stored | {"metadata": stored["metadata"] | {"namespace": key[1]}}


def lacks_values(state: SimulationState, key: ObjectKey) -> bool:
    """Return whether redaction may have deleted values from the templates of a workload's topmost controller."""
    digests = read_digests(build_stored_manifest(state, find_controller(state, key)))
    return digests is not None and bool(digests.values or not digests.key)


def has_reviewers(state: SimulationState) -> bool:
    return any(any(state.objects(kind)) for kind in (*WEBHOOK_KINDS, BINDING, MUTATING_POLICY_KINDS[1]))


def doubt_mutation(state: SimulationState, request: Request, labels: dict[str, str]) -> str:
    """Return a sentence if a mutating policy matches the request, or else ""."""
    is_exempt = request.operation == "DELETE" or request.subresource
    for name, spec in () if is_exempt else _find_policies(state, request, labels, *MUTATING_POLICY_KINDS):
        if meets_conditions(Webhook(match_conditions=spec.match_conditions), request, labels) is not False:
            subject = "its pods" if request.manifest["kind"] == "Pod" else "it"
            text = f"MutatingAdmissionPolicy {name} may change {subject}, which only a server dry run shows."
            return text + _explain_masked(request, spec)
    return ""


def _find_policies(
    state: SimulationState, request: Request, labels: dict[str, str], kind: str, binding_kind: str
) -> Iterator[tuple[str, PolicySpec]]:
    """Yield the name and spec of each policy that matches the request, and that a binding enforces for it."""
    for found in state.objects(binding_kind) if "AdmissionPolicy" not in request.manifest["kind"] else ():
        binding = read_field(getattr(found, "spec", None), PolicyBindingSpec, PolicyBindingSpec())
        is_enforced = kind != POLICY or "Deny" in binding.validation_actions
        if is_enforced and _matches(binding.match_resources, request, labels):
            policy = state.cluster.get(kind, "", binding.policy_name)
            spec = read_field(getattr(policy, "spec", None), PolicySpec, PolicySpec())
            if spec.match_constraints.resource_rules and _matches(spec.match_constraints, request, labels):
                yield binding.policy_name, spec


def _matches(resources: MatchResources, request: Request, labels: dict[str, str]) -> bool:
    is_excluded = any(request.matches_rule(rule, resources.match_policy) for rule in resources.exclude_resource_rules)
    return not is_excluded and request.matches(resources, resources.resource_rules or [_EVERYTHING], labels)


@lru_cache(maxsize=4096)  # every seed and failure domain asks about the same pods
def _decide(
    encoded: bytes,
    conditions: tuple[Expression, ...],
    validations: tuple[Expression, ...],
    variables: tuple[Expression, ...],
    *,
    ignores_errors: bool,
) -> tuple[Literal["allow", "deny", "undecided"], str]:
    """Evaluate a policy, and return the outcome with the message or expression that caused it."""
    from scheduler.engine.state.expressions import Evaluation

    request, labels = msgspec.json.decode(encoded, type=tuple[Request, dict[str, str]])
    evaluation = Evaluation(request, labels, variables)
    matches = {evaluation.decide(rule.expression): rule for rule in conditions}
    if "false" in matches or ("error" in matches and ignores_errors):
        return "allow", ""
    answers = {evaluation.decide(rule.expression): rule for rule in reversed(validations)}
    error = None if ignores_errors else matches.get("error") or answers.get("error")
    if not (error or "false" in answers or "undecided" in answers):
        return "allow", ""
    if "undecided" not in matches and (failed := answers.get("false")):
        return "deny", _shorten(failed.message or f"failed expression: {failed.expression}")
    if "undecided" not in matches and error:
        return "deny", _shorten(f"a field is missing for expression: {error.expression}")
    return "undecided", _shorten((matches.get("undecided") or answers["undecided"]).expression)


def _shorten(text: str) -> str:
    return " ".join(text.split())[:200]
