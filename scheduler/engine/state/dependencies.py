"""Checks what a new pod needs to be admitted: its ServiceAccount, its RuntimeClass, and webhooks that answer."""

from scheduler.engine.admission.rejections import Rejected, RejectionCode
from scheduler.engine.admission.requests import Request
from scheduler.engine.objects import PriorityClass
from scheduler.engine.objects.base import Manifest, read_field
from scheduler.engine.objects.placeholders import Placeholders
from scheduler.engine.state.listing import is_listed, is_missing
from scheduler.engine.state.state import SimulationState
from scheduler.engine.state.webhooks import (
    WEBHOOK_KINDS,
    explain_failing_call,
    find_webhooks,
    get_namespace_labels,
    meets_conditions,
)


def check_dependencies(state: SimulationState, pod: Manifest, *, is_complete: bool = False) -> None:
    """Raise Rejected if the API server would refuse the pod because one of these is known to be absent.

    `is_complete` means that whatever the state lacks is absent.
    """

    def is_absent(kind: str, namespace: str, name: str) -> bool:
        return not state.cluster.get(kind, namespace, name) if is_complete else is_missing(state, kind, namespace, name)

    request, spec = Request({"apiVersion": "v1", "kind": "Pod", **pod}), pod["spec"]
    account, runtime = get_service_account(spec), read_field(spec.get("runtimeClassName"), str, "")
    detail = ""
    if account and is_absent("ServiceAccount", request.namespace, account):
        detail = f'error looking up service account {request.namespace}/{account}: serviceaccount "{account}" not found'
    elif runtime and is_absent("RuntimeClass", "", runtime):
        detail = f'pod rejected: RuntimeClass "{runtime}" not found'
    elif (given := spec.get("preemptionPolicy")) and (
        policy := _find_preemption_policy(state, spec, is_complete)
    ) not in (
        None,
        given,
    ):
        detail = f"preemptionPolicy must not be provided in pod spec; its PriorityClass has {policy}"
    if detail:
        raise Rejected(f'pods "{request.name}" is forbidden: {detail}', detail=detail)
    if not any(map(state.cluster.objects.get, WEBHOOK_KINDS)):
        return
    labels, doubted = get_namespace_labels(state, request.namespace), ""
    for _, webhook in find_webhooks(state, request, labels):
        if error := explain_failing_call(state, webhook):
            if state.is_shared:  # whether the pod is created must not reveal a value
                request = Request(Placeholders().hide_values(request.manifest))
            if is_called := meets_conditions(webhook, request, labels):
                raise Rejected(f"Internal error occurred: {error}", code=RejectionCode.WEBHOOK_DOWN, detail=error)
            doubted = error if is_called is None else doubted
    if doubted:
        raise Rejected(f"if the webhook's matchConditions hold: {doubted}", code=RejectionCode.WEBHOOK_MAY_MATCH)


def _find_preemption_policy(state: SimulationState, spec: Manifest, is_complete: bool) -> str | None:
    """Return the policy that admission gives a pod, or None if the input may lack its class."""
    found = state.cluster.get("PriorityClass", "", read_field(spec.get("priorityClassName"), str, ""))
    if not is_complete and not is_listed(state, "PriorityClass"):
        return None
    return (found.preemption_policy if isinstance(found, PriorityClass) else None) or "PreemptLowerPriority"


def get_service_account(spec: Manifest) -> str:
    """Return the ServiceAccount that a pod spec names, or "" for `default`, which every namespace is given."""
    name = read_field(spec.get("serviceAccountName") or spec.get("serviceAccount"), str, "")
    return "" if name == "default" else name
