"""Checks writes against the Pod Security labels, LimitRanges, ResourceQuotas and admission policies of a cluster.

A policy that cannot be evaluated admits the write.
"""

from collections.abc import Collection, Iterable
from typing import cast

import msgspec

from scheduler.engine.admission.admission import SYSTEM_PRIORITIES
from scheduler.engine.admission.limit_ranges import check_limit_range, get_resources
from scheduler.engine.admission.quota import Consumer, Quota
from scheduler.engine.admission.rejections import Denied, Rejected, RejectionCode
from scheduler.engine.admission.requests import Request
from scheduler.engine.clock import SECOND_US, from_rfc3339
from scheduler.engine.errors import aggregate
from scheduler.engine.objects import LimitRange, ObjectKey, Pod, ResourceList, decode, key_of, merge_patch
from scheduler.engine.objects.admission_policies import ResourceQuota
from scheduler.engine.objects.base import Manifest, get_key, namespace_of
from scheduler.engine.state.listing import is_missing
from scheduler.engine.state.pod_security import check_pod_security
from scheduler.engine.state.policy_rulings import Ruling, has_policies, rule_on_request
from scheduler.engine.state.state import SimulationState
from scheduler.engine.state.unavailable_budgets import UnavailableBudgets
from scheduler.engine.state.write_requests import (
    build_copy_creation,
    build_creation,
    build_deletion,
    build_eviction,
    build_stored_manifest,
    build_update,
)
from scheduler.engine.values.quantity import canonical, parse, read_quantities
from scheduler.engine.values.requests import add_requests

CONSUMERS = ("Pod", "PersistentVolumeClaim")
UNSEEN_USAGE = "podium.dev/unseen-usage"
"""A quota's annotation with the usage of the objects that the input lacks, as JSON."""
_IDENTITY_AND_STATUS = ("apiVersion", "kind", "metadata", "status")
GRACE_US = 30 * SECOND_US  # the default terminationGracePeriodSeconds
QUOTA_RELEASE_US = GRACE_US + 300 * SECOND_US  # a quota notices the end of a grace period only at its next resync


class Policies:
    """Admission checks of Pod Security, LimitRanges and ResourceQuotas for a batch of new objects.

    Usage is counted once per namespace, so create a new instance after any deletion.
    """

    def __init__(self, state: SimulationState, ignored: Collection[ObjectKey] = ()) -> None:
        """Set up the checks. Objects in `ignored` are in the state but not yet admitted, so they use no quota."""
        self._state, self._ignored = state, ignored
        self._quotas: dict[str, list[Quota]] = {}
        self._admitted_spec: Manifest | None = None

    def check_replica(self, pod: Manifest) -> None:
        """Raise Denied if an admission policy denies a controller's pod. Replicas that share a spec are alike."""
        if has_policies(self._state) and pod["spec"] is not self._admitted_spec:
            ruling = _check_request(self._state, build_creation(self._state, "Pod", pod))
            self._admitted_spec = None if ruling.reads_name else pod["spec"]

    def admit(self, new: Consumer) -> str:
        """Return the API server's error, or "" after charging the object to its quotas."""
        try:
            self.charge(new)
        except Rejected as error:
            return str(error)
        return ""

    def charge(self, new: Consumer) -> None:
        """Charge the object to its quotas. Raises Rejected if the API server would reject it."""
        self.check(new)
        for quota in self.list_quotas(namespace_of(new)):
            quota.charge(new)

    def check(self, new: Consumer) -> None:
        """Raise Rejected if Pod Security, a LimitRange or a quota forbids the object."""
        namespace = namespace_of(new)
        ranges = [cast(LimitRange, one) for one in self._state.list_namespace("LimitRange", namespace)]
        if ranges and isinstance(new, Pod) and (error := _check_defaulted_limits(new)):
            raise Rejected(error, code=RejectionCode.LIMIT_RANGE)
        if isinstance(new, Pod):
            check_pod_security(self._state, namespace, new)
        quotas = self.list_quotas(namespace)
        errors = [
            (RejectionCode.LIMIT_RANGE, aggregate(found))
            for one in ranges
            if (found := list(check_limit_range(one, new)))
        ]
        errors += [(RejectionCode.QUOTA_NEEDS_RESOURCES, quota.check_required(new)) for quota in quotas]
        errors += [(RejectionCode.QUOTA_EXCEEDED, quota.check_capacity(new)) for quota in quotas]
        for code, detail in errors:
            if detail:
                message = f'{type(new).__name__.lower()}s "{new.name}" is forbidden: {detail}'
                raise Rejected(message, code=code, detail=detail)

    def list_quotas(self, namespace: str) -> list[Quota]:
        if namespace not in self._quotas:
            self._quotas[namespace] = self._load_quotas(namespace)
        return self._quotas[namespace]

    def keep_reported_usage(self) -> None:
        """Record the quota usage of objects missing from the input, so that it still counts as the state changes."""
        for namespace in {namespace_of(one) for one in self._state.objects("ResourceQuota")}:
            for quota in self._count_usage(namespace):
                self._state.unseen_quota_usage[namespace, quota.name] = quota.find_unseen_usage()

    def _load_quotas(self, namespace: str) -> list[Quota]:
        state, quotas = self._state, self._count_usage(namespace)
        for quota in quotas:
            unseen = (
                _read_unseen_usage(state, namespace, quota.name)
                if state.settings.controllers
                else quota.find_unseen_usage()
            )
            quota.used = add_requests(quota.used, state.unseen_quota_usage.get((namespace, quota.name), unseen))
        return quotas

    def _count_usage(self, namespace: str) -> list[Quota]:
        quotas = [Quota(cast(ResourceQuota, one)) for one in self._state.list_namespace("ResourceQuota", namespace)]
        for kind in CONSUMERS if quotas else ():
            for one in self._state.list_namespace(kind, namespace):
                for quota in quotas if get_key(kind, one) not in self._ignored else ():
                    quota.charge(cast(Consumer, one), is_stuck=self._is_stuck(cast(Consumer, one)))
        return quotas

    def _is_stuck(self, one: Consumer) -> bool:
        """Return whether the object is a pod that has been terminating for too long to count, as on a lost node."""
        deleted = one.metadata.deletion_timestamp
        return (
            isinstance(one, Pod)
            and deleted is not None
            and from_rfc3339(deleted) + QUOTA_RELEASE_US < self._state.now_us
        )


def _read_unseen_usage(state: SimulationState, namespace: str, name: str) -> ResourceList:
    quota = state.cluster.get("ResourceQuota", namespace, name)
    try:
        return read_quantities(msgspec.json.decode(quota.annotations.get(UNSEEN_USAGE, "{}"))) if quota else {}
    except msgspec.DecodeError:
        return {}


def explain_refusal(state: SimulationState, kind: str, admitted: Manifest) -> str:
    """Return the API server's error if `Policies` or an admission policy forbid this new object, or else ""."""
    try:
        check_creation(state, kind, admitted)
    except Rejected as error:
        return str(error)
    return Policies(state).admit(cast(Consumer, decode(kind, admitted))) if kind in CONSUMERS else ""


def check_creation(state: SimulationState, kind: str, manifest: Manifest) -> None:
    """Raise Denied if an admission policy denies the new object."""
    if has_policies(state):
        _check_request(state, build_creation(state, kind, manifest))


def check_update(
    state: SimulationState, kind: str, new: Manifest, old: Manifest | None = None, *, is_partial: bool = False
) -> None:
    """Raise Denied if an admission policy denies the update of an existing object.

    Without the whole `old` manifest, only the fields that the engine reads show whether anything changes.
    """
    if not has_policies(state):
        return
    if old is None:
        typed = state.cluster.get(*key_of(kind, new)), decode(kind, new)
        is_sent = is_updating_request(*map(msgspec.to_builtins, typed))
    else:
        is_sent = is_updating_request(old, new)
    if is_sent:
        _check_request(state, build_update(state, kind, new, is_partial=is_partial))


def check_patch(state: SimulationState, key: ObjectKey, patch: Manifest) -> None:
    """Do `check_update` for a JSON merge patch."""
    if has_policies(state):
        check_update(state, key[0], merge_patch(build_stored_manifest(state, key), patch), is_partial=True)


def check_deletion(state: SimulationState, key: ObjectKey, *, asks_budgets: bool = True) -> None:
    """Raise Denied if an admission policy or a PodUnavailableBudget denies the deletion of an existing object."""
    if has_policies(state) and state.cluster.get(*key) is not None:
        _check_request(state, build_deletion(state, key))
    pod = state.cluster.get(*key) if asks_budgets else None
    if isinstance(pod, Pod) and (budget := UnavailableBudgets(state).find_refusing(pod, "DELETE")):
        raise Denied(build_deletion(state, key), budget.refusal)


def explain_staying(state: SimulationState, pod: Pod, *, is_eviction: bool) -> str:
    """Return the error of an admission policy that denies the pod's eviction or deletion, or else ""."""
    if not has_policies(state):
        return ""
    request = build_eviction(pod) if is_eviction else build_deletion(state, get_key("Pod", pod))
    return rule_on_request(state, request, hides_values=state.is_shared).denial


def explain_copy_refusal(state: SimulationState, pod: Pod) -> str:
    """Return the API server's error for the copy of a pod whose controller is not simulated, or else ""."""
    name = pod.spec.priority_class_name
    if name and name not in SYSTEM_PRIORITIES and is_missing(state, "PriorityClass", "", name):
        return f"no PriorityClass with name {name} was found"
    try:
        check_pod_security(state, namespace_of(pod), pod)
        if has_policies(state):
            _check_request(state, build_copy_creation(pod))
    except Rejected as error:
        return error.detail
    return ""


def is_updating_request(old: Manifest, new: Manifest) -> bool:
    """Return whether a client would send the new version to the object itself, and not only to its status."""
    return _select_own_fields(old) != _select_own_fields(new)


def _select_own_fields(manifest: Manifest) -> tuple[object, ...]:
    metadata = manifest["metadata"]
    annotations = metadata.get("annotations") or {}
    return (
        metadata.get("labels") or {},
        {name: text for name, text in annotations.items() if not name.startswith("podium.dev/")},
        {name: part for name, part in manifest.items() if part and name not in _IDENTITY_AND_STATUS},
    )


def _check_request(state: SimulationState, request: Request) -> Ruling:
    """What every reader will see must not reveal a sensitive value, so a shared state evaluates none."""
    ruling = rule_on_request(state, request, hides_values=state.is_shared)
    if ruling.denial:
        raise Denied(request, ruling.denial)
    return ruling


def find_forbidden(state: SimulationState, unapplied: Iterable[ObjectKey]) -> dict[ObjectKey, str]:
    """Return the API server's error for each `unapplied` object that `Policies` would reject.

    Pods with a `nodeName` are treated as already running, and are not checked.
    """
    found = {key: cast(Consumer, state.cluster.get(*key)) for key in unapplied if key[0] in CONSUMERS}
    new = {key: one for key, one in found.items() if not (isinstance(one, Pod) and one.node_name)}
    policies = Policies(state, new)
    return {key: error for key, one in new.items() if (error := policies.admit(one))}


def _check_defaulted_limits(pod: Pod) -> str:
    """Return the API server's error if a request exceeds its limit, as a LimitRange default can cause, or ""."""
    errors = [
        f'spec.{field}[{index}].resources.requests: Invalid value: "{canonical(request)}": '
        f"must be less than or equal to {name} limit of {canonical(limit)}"
        for field, containers in (("containers", pod.spec.containers), ("initContainers", pod.spec.init_containers))
        for index, container in enumerate(containers or ())
        for name, limit in get_resources(container.resources, "limits").items()
        if parse(request := get_resources(container.resources, "requests").get(name)) > parse(limit)
    ]
    return f'Pod "{pod.name}" is invalid: {aggregate(errors)}' if errors else ""
