"""Names the objects behind an admission error: a quota and its users, a LimitRange, a missing class, a policy."""

import re
from collections.abc import Iterator
from typing import NamedTuple, cast

from scheduler.analysis.workloads.summaries import find_top_owner
from scheduler.engine.admission.quota import Consumer, Quota
from scheduler.engine.admission.rejections import Rejected
from scheduler.engine.formatting import count, join_words, list_names
from scheduler.engine.framework.failures import Party
from scheduler.engine.framework.parties import MAX_PARTIES, find_similar, name_object
from scheduler.engine.objects import LimitRange, ObjectKey, Pod, ResourceList
from scheduler.engine.objects.admission_policies import ResourceQuota
from scheduler.engine.objects.base import get_key
from scheduler.engine.patterns import compile_lazily
from scheduler.engine.state.policies import CONSUMERS
from scheduler.engine.state.state import SimulationState
from scheduler.engine.values.quantity import canonical, parse, read_quantities
from scheduler.engine.values.requests import add_requests

# The patterns match the API server's messages.
_EXCEEDED = compile_lazily(r"exceeded quota: ([^\s,]+), requested: (\S+), used: (\S+), limited: ([^\s;]+)")
_INCOMPLETE = compile_lazily(r"failed quota: ([^\s:]+): must specify (.+)")
_UNCOUNTED = compile_lazily(r"status unknown for quota: ([^\s,]+)")
_BOUND = compile_lazily(r"(minimum|maximum) (\S+) usage per (\w+) is|(\S+) max limit to request ratio per (\w+) is")
_DEFAULT_LIMIT = compile_lazily(r"must be less than or equal to (\S+) limit")
_MISSING = {
    "PriorityClass": compile_lazily(r"no PriorityClass with name (\S+) was found"),
    "RuntimeClass": compile_lazily(r"RuntimeClass \\?[\"']([^\"'\\]+)\\?[\"'] not found"),
    "ServiceAccount": compile_lazily(r'serviceaccount \\?"([^"\\]+)\\?" not found'),
    "Namespace": compile_lazily(r'namespaces \\?"([^"\\]+)\\?" not found'),
}
_SOURCES = (
    ("Webhook", r'admission webhook \\?"([^"\\]+)\\?" denied', "Admission webhook `{}` denies the request."),
    (
        "Webhook",
        r'failed calling webhook \\?"([^"\\]+)',
        "The API server cannot call admission webhook `{}`, whose failure policy then rejects the request.",
    ),
    ("ValidatingAdmissionPolicy", r"ValidatingAdmissionPolicy '([^']+)'", "ValidatingAdmissionPolicy `{}` denies it."),
    ("ValidatingAdmissionPolicyBinding", r"with binding '([^']+)'", "Binding `{}` applies that policy here."),
    ("Namespace", r"in namespace (\S+) because it is being terminated", "Namespace `{}` is being deleted."),
)
_SERVICE = compile_lazily(r"https://([a-z0-9-]+)\.([a-z0-9-]+)\.svc\b")
_POD_SECURITY = compile_lazily(r'violates PodSecurity \\?"([^"\\]+)')


class ExceededQuota(NamedTuple):
    """The name of an exhausted ResourceQuota and, by resource, the amounts in the API server's message."""

    name: str
    requested: dict[str, str]
    used: dict[str, str]
    limited: dict[str, str]


def parse_exceeded_quota(message: str) -> ExceededQuota | None:
    if (match := _EXCEEDED.search(message)) is None:
        return None
    return ExceededQuota(match[1], *(dict(re.findall(r"([^=,]+)=([^,]+)", text)) for text in match.groups()[1:]))


def shorten_quota_message(text: str) -> str:
    """Reword an exceeded quota in the text so that it names each resource once."""
    match = _EXCEEDED.search(text)
    message = match[0].removesuffix(".") if match else ""
    quota = parse_exceeded_quota(message)
    if quota is None or not quota.requested.keys() == quota.used.keys() == quota.limited.keys():
        return text
    amounts = "; ".join(
        f"{name}: {quota.used[name]} of {quota.limited[name]} used, {requested} more needed"
        for name, requested in quota.requested.items()
    )
    return text.replace(message, f"exceeded quota: {quota.name} ({amounts})")


def has_obstacle_gone(state: SimulationState, namespace: str, message: str) -> bool:
    """Return whether the object that a reported refusal misses exists by now, or its quota has room for the request."""
    if exceeded := parse_exceeded_quota(message):
        quota = state.cluster.get("ResourceQuota", namespace, exceeded.name)
        return isinstance(quota, ResourceQuota) and _has_room(quota, read_quantities(exceeded.requested))
    named = ((kind, match[1]) for kind, pattern in _MISSING.items() if (match := pattern.search(message)))
    return any(state.cluster.get(kind, namespace if kind == "ServiceAccount" else "", name) for kind, name in named)


def _has_room(quota: ResourceQuota, requested: ResourceList) -> bool:
    meter = Quota(quota)
    hard, used = meter.hard, meter.reported
    limited = requested.keys() & hard.keys()
    return limited <= used.keys() and all(
        parse(used[one]) + parse(requested[one]) <= parse(hard[one]) for one in limited
    )


def find_admission_parties(state: SimulationState, namespace: str, rejection: Rejected) -> list[Party]:
    """Return the objects behind a simulated or reported rejection in `namespace`, most important first.

    A webhook has the kind `Webhook` and the name in the message. The result is empty for an unrecognized message.
    """
    message = rejection.detail if rejection.detail not in str(rejection) else str(rejection)
    finders = (_find_quota, _find_limit_ranges, _find_missing, _find_policies)
    return list(dict.fromkeys(party for find in finders for party in find(state, namespace, message)))


def _find_quota(state: SimulationState, namespace: str, message: str) -> Iterator[Party]:
    if match := _INCOMPLETE.search(message):
        key = ("ResourceQuota", namespace, match[1])
        yield Party(key, "source", f"{name_object(key)} requires every container to specify {match[2].rstrip('.')}.")
    if match := _UNCOUNTED.search(message):
        key = ("ResourceQuota", namespace, match[1])
        yield Party(key, "source", f"The quota controller has not yet counted the usage of {name_object(key)}.")
    if exceeded := parse_exceeded_quota(message):
        key, (_, requested, used, limited) = ("ResourceQuota", namespace, exceeded.name), exceeded
        amounts = [
            f"{limit} {name} ({used.get(name, 0)} in use, {requested.get(name, 0)} more requested)"
            for name, limit in limited.items()
        ]
        yield Party(key, "source", f"{name_object(key)} allows {join_words(amounts)}.")
        if isinstance(quota := state.cluster.get(*key), ResourceQuota):
            yield from _find_quota_users(state, namespace, quota, list(limited))


def _find_quota_users(
    state: SimulationState, namespace: str, quota: ResourceQuota, names: list[str]
) -> Iterator[Party]:
    usage: dict[ObjectKey, ResourceList] = {}
    members: dict[ObjectKey, list[Consumer]] = {}
    meter = Quota(quota)
    for kind in CONSUMERS:
        for consumer in cast(list[Consumer], state.list_namespace(kind, namespace)):
            meter.used = {}
            meter.charge(consumer)
            if any(name in meter.used for name in names):
                key = get_key(kind, consumer)
                if isinstance(consumer, Pod) and not consumer.is_terminating:
                    key = find_top_owner(state, key)
                usage[key] = add_requests(usage.get(key, {}), meter.used)
                members.setdefault(key, []).append(consumer)
    for name in names:
        users = sorted((key for key in usage if name in usage[key]), key=lambda key: (-parse(usage[key][name]), key))
        for key in users[:MAX_PARTIES]:
            pods = [member for member in members[key] if isinstance(member, Pod)]
            notes = [count(len(pods), "pod")] if pods and key[0] != "Pod" else []
            notes += ["terminating"] if any(pod.is_terminating for pod in pods) else []
            if pending := sum(not pod.node_name for pod in pods):
                notes.append(f"{pending} without a node")
            subject = name_object(key) + (f" ({', '.join(notes)})" if notes else "")
            yield Party(
                key, "holder", f"{subject} uses {canonical(usage[key][name])} of the {meter.hard[name]} {name}."
            )


def _find_limit_ranges(state: SimulationState, namespace: str, message: str) -> Iterator[Party]:
    rules = [
        (match[1] or "maximum limit-to-request ratio", match[2] or match[4], match[3] or match[5])
        for match in _BOUND.finditer(message)
    ]
    rules += [("default limit", resource, "Container") for resource in _DEFAULT_LIMIT.findall(message)]
    fields = {"minimum": "min", "maximum": "max", "default limit": "default"}
    for limit_range in cast(list[LimitRange], state.list_namespace("LimitRange", namespace)):
        key = get_key("LimitRange", limit_range)
        for item in limit_range.spec.limits or ():
            for rule, resource, scope in rules:
                bounds = read_quantities(getattr(item, fields.get(rule, "max_limit_request_ratio")))
                if item.type == scope and resource in bounds:
                    text = f"{name_object(key)} sets a {rule} of {bounds[resource]} {resource} per {scope}."
                    yield Party(key, "source", text)


def _find_missing(state: SimulationState, namespace: str, message: str) -> Iterator[Party]:
    for kind, pattern in _MISSING.items():
        if (match := pattern.search(message)) is None:
            continue
        key = (kind, namespace if kind == "ServiceAccount" else "", match[1])
        names = sorted(found.name for found in state.objects(kind) if found.namespace == key[1])
        if key[2] in names:
            yield Party(key, "source", f"{name_object(key)} was missing at the time, but exists now.")
            continue
        yield Party(
            key, "missing", f"{name_object(key)} does not exist{f' (found: {list_names(names)})' if names else ''}."
        )
        if similar := find_similar(key[2], names):
            yield Party((kind, key[1], similar), "near-match", f"{kind} `{similar}` has a similar name.")


def _find_policies(state: SimulationState, namespace: str, message: str) -> Iterator[Party]:
    for kind, pattern, text in _SOURCES:
        if match := re.search(pattern, message):
            yield Party((kind, "", match[1]), "source", text.format(match[1]))
    if "failed calling webhook" in message and (match := _SERVICE.search(message)):
        key = ("Service", match[2], match[1])
        if re.search(r'service \\?"[^"]+" not found', message):
            yield Party(key, "missing", f"The webhook's {name_object(key)} does not exist.")
        else:
            problem = ", which has no ready pod" if "no endpoints available" in message else ""
            yield Party(key, "source", f"The webhook is served by {name_object(key)}{problem}.")
    if match := _POD_SECURITY.search(message):
        text = f"Namespace `{namespace}` enforces the Pod Security level `{match[1]}`."
        yield Party(("Namespace", "", namespace), "source", text)
    if "unable to validate against any security context constraint" in message:
        text = f"No SecurityContextConstraints that the pod's service account in `{namespace}` may use allow the pod."
        yield Party(("Namespace", "", namespace), "source", text)
    if "insufficient quota to match these scopes" in message:
        text = f"Its PriorityClass needs a ResourceQuota with that scope, and `{namespace}` has none."
        yield Party(("ResourceQuota", namespace, ""), "missing", text)
