"""Validates the update strategy of a CloneSet or Advanced StatefulSet, as OpenKruise's webhooks do.

Source: kruise pkg/webhook/{cloneset,statefulset}/validating.
"""

from collections.abc import Iterator

from scheduler.engine.errors import Invalid
from scheduler.engine.objects.base import Manifest, Value
from scheduler.engine.validation.rules import forbidden, one_of, required
from scheduler.engine.validation.workload_specs import RollingUpdate

_IN_PLACE = ("InPlaceIfPossible", "InPlaceOnly")
_POLICIES = ("ReCreate", *_IN_PLACE)
_ZERO = (0, "0%")


class _RollingUpdate(RollingUpdate, frozen=True):
    pod_update_policy: str = ""


class _Strategy(_RollingUpdate, frozen=True):
    type: str = ""
    rolling_update: _RollingUpdate | None = None


class _PodSpec(Value, frozen=True):
    readiness_gates: tuple[Manifest, ...] = ()


class _Template(Value, frozen=True):
    spec: _PodSpec = _PodSpec()


class KruiseSpec(Value, frozen=True):
    replicas: int = 1
    template: _Template = _Template()
    update_strategy: _Strategy = _Strategy()
    pod_management_policy: str = ""


def validate_kruise_spec(kind: str, spec: KruiseSpec) -> Iterator[Invalid]:
    strategy = spec.update_strategy
    rolling = strategy.rolling_update or strategy  # a v1alpha1 CloneSet does not nest these fields
    path = "updateStrategy" if rolling is strategy else "updateStrategy.rollingUpdate"
    policy = rolling.pod_update_policy or strategy.type
    types = ("RollingUpdate", "OnDelete", *(_POLICIES if kind == "CloneSet" else ()))
    yield from one_of("updateStrategy.type", strategy.type, types)
    yield from one_of(f"{path}.podUpdatePolicy", rolling.pod_update_policy, _POLICIES)
    has_surge = rolling.max_surge not in (None, *_ZERO)
    if rolling.max_unavailable in _ZERO and spec.replicas and not has_surge:
        yield forbidden(f"{path}.maxUnavailable", "with 0, no pod could be updated")
    if kind == "CloneSet":
        if policy == "InPlaceOnly" and has_surge:
            yield forbidden(f"{path}.maxSurge", "InPlaceOnly allows no extra pods")
        return
    if rolling.max_unavailable not in (None, 1, *_ZERO) and spec.pod_management_policy != "Parallel":
        yield forbidden(f"{path}.maxUnavailable", "any value but 1 needs the podManagementPolicy Parallel")
    if policy in _IN_PLACE and {"conditionType": "InPlaceUpdateReady"} not in spec.template.spec.readiness_gates:
        yield required("template.spec.readinessGates", "updates in place need the gate InPlaceUpdateReady")
