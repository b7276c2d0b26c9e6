"""Validates a CloneSet or an Advanced StatefulSet, as OpenKruise's webhooks do.

Source: kruise 07169cfac pkg/webhook/{cloneset,statefulset}/validating.
"""

import math
import re
from collections.abc import Iterator

from scheduler.engine.errors import Invalid
from scheduler.engine.objects import ObjectMeta
from scheduler.engine.objects.base import Manifest, Value
from scheduler.engine.objects.update_order import Priority, ScatterTerm, UnorderedUpdate
from scheduler.engine.validation.affinity import validate_label_selector
from scheduler.engine.validation.rules import MAX_INT32, forbidden, in_range, invalid_value, one_of, required, unique
from scheduler.engine.validation.templates import TemplateSpec
from scheduler.engine.validation.workload_specs import Amount, RetentionPolicy, RollingUpdate, validate_retention

_IN_PLACE = ("InPlaceIfPossible", "InPlaceOnly")
_POLICIES = ("ReCreate", *_IN_PLACE)
_TYPES = ("RollingUpdate", "OnDelete")
_CLONE_SET_TYPES = {"v1alpha1": _POLICIES, "v1beta1": _TYPES}
_PERCENTAGE = re.compile(r"[-+]?(?:[0-9]{1,18}(?:\.[0-9]*)?|\.[0-9]+)%")
_ORDINAL_RANGE = re.compile(r"([0-9]{1,18})-([0-9]{1,18})")
_NO_AMOUNT = "must be an integer or a percentage, such as '5%'"
_MAX_MIN_READY_SECONDS = 300


class _InPlaceStrategy(Value, frozen=True):
    image_pre_download_parallelism: Amount = None
    image_pre_download_timeout_seconds: int | None = None
    image_pre_download_min_updated_ready_pods: int | None = None


class _RollingUpdate(RollingUpdate, frozen=True):
    pod_update_policy: str = ""
    priority_strategy: Priority = Priority()
    scatter_strategy: tuple[ScatterTerm, ...] = ()
    unordered_update: UnorderedUpdate | None = None
    in_place_update_strategy: _InPlaceStrategy = _InPlaceStrategy()


class _Strategy(_RollingUpdate, frozen=True):
    type: str = ""
    rolling_update: _RollingUpdate | None = None


class _ScaleStrategy(Value, frozen=True):
    max_unavailable: Amount = None
    pods_to_delete: tuple[str, ...] = ()


class _PodSpec(TemplateSpec, frozen=True):
    readiness_gates: tuple[Manifest, ...] = ()


class _Template(Value, frozen=True):
    spec: _PodSpec = _PodSpec()


class _Claim(Value, frozen=True):
    metadata: ObjectMeta = ObjectMeta()


class KruiseSpec(Value, frozen=True):
    replicas: int = 1
    template: _Template = _Template()
    update_strategy: _Strategy = _Strategy()
    pod_management_policy: str = ""
    scale_strategy: _ScaleStrategy = _ScaleStrategy()
    reserve_ordinals: tuple[int | str, ...] = ()
    volume_claim_templates: tuple[_Claim, ...] = ()
    persistent_volume_claim_retention_policy: RetentionPolicy = RetentionPolicy()
    min_ready_seconds: int = 0
    progress_deadline_seconds: int | None = None


def validate_kruise_spec(kind: str, spec: KruiseSpec, version: str = "") -> Iterator[Invalid]:
    """Yield the errors, with paths below the spec. Without a `version`, whatever either version allows passes."""
    strategy, pod = spec.update_strategy, spec.template.spec
    rolling = strategy.rolling_update or strategy  # a v1alpha1 CloneSet does not nest these fields
    path = "updateStrategy" if rolling is strategy else "updateStrategy.rollingUpdate"
    types = _CLONE_SET_TYPES.get(version, (*_TYPES, *_POLICIES)) if kind == "CloneSet" else _TYPES
    yield from one_of("updateStrategy.type", strategy.type, types)
    yield from one_of(f"{path}.podUpdatePolicy", rolling.pod_update_policy, _POLICIES)
    yield from one_of("template.spec.restartPolicy", pod.restart_policy, ("Always",))
    if pod.active_deadline_seconds is not None:
        yield forbidden("template.spec.activeDeadlineSeconds", "the pods of this kind have no deadline")
    if kind == "CloneSet":
        yield from _validate_clone_set(spec, version)
        yield from (error.prefix_path(path) for error in _validate_clone_set_update(spec, rolling))
    else:
        yield from _validate_stateful_set(spec, rolling)
        yield from (error.prefix_path(path) for error in _validate_stateful_set_update(spec, rolling))


def _validate_priority(path: str, priority: Priority) -> Iterator[Invalid]:
    if priority.weight_priority and priority.order_priority:
        yield forbidden(path, "weightPriority and orderPriority exclude each other")
    for index, term in enumerate(priority.weight_priority):
        term_path, selector = f"{path}.weightPriority[{index}]", term.match_selector
        yield from in_range(f"{term_path}.weight", term.weight, 0, 100)
        yield from validate_label_selector(f"{term_path}.matchSelector", selector)
        if not selector.match_labels and not selector.match_expressions:
            yield required(f"{term_path}.matchSelector")
    for index, order in enumerate(priority.order_priority):
        if not order.ordered_key:
            yield required(f"{path}.orderPriority[{index}].orderedKey")


# --- CloneSets --------------------------------------------------------------------------------------------------------


def _validate_clone_set(spec: KruiseSpec, version: str) -> Iterator[Invalid]:
    yield from unique("scaleStrategy.podsToDelete", spec.scale_strategy.pods_to_delete)
    deadline = spec.progress_deadline_seconds
    has_deadline = version == "v1alpha1" and deadline != MAX_INT32
    if has_deadline and deadline is not None and deadline <= spec.min_ready_seconds:
        yield invalid_value("progressDeadlineSeconds", deadline, "must be greater than minReadySeconds")


def _validate_clone_set_update(spec: KruiseSpec, rolling: _RollingUpdate) -> Iterator[Invalid]:
    unavailable = "20%" if rolling.max_unavailable is None else rolling.max_unavailable
    amounts = {"partition": rolling.partition or 0, "maxUnavailable": unavailable, "maxSurge": rolling.max_surge or 0}
    pods = {name: _count_pods(amount, spec.replicas) for name, amount in amounts.items()}
    for name in (name for name in pods if pods[name] is None):
        yield invalid_value(name, amounts[name], _NO_AMOUNT)
    if (pods["partition"] or 0) < 0:
        yield invalid_value("partition", rolling.partition, "must be greater than or equal to 0")
    has_surge = (pods["maxSurge"] or 0) > 0
    if spec.replicas and not has_surge and pods["maxUnavailable"] is not None and pods["maxUnavailable"] < 1:
        yield forbidden("maxUnavailable", "with 0, no pod could be updated")
    if has_surge and (rolling.pod_update_policy or spec.update_strategy.type) == "InPlaceOnly":
        yield forbidden("maxSurge", "InPlaceOnly allows no extra pods")
    yield from _validate_priority("priorityStrategy", rolling.priority_strategy)
    yield from unique("scatterStrategy", [f"{term.key}:{term.value}" for term in rolling.scatter_strategy])
    for index, term in enumerate(rolling.scatter_strategy):
        if not term.key:
            yield required(f"scatterStrategy[{index}].key")
    if spec.update_strategy.rolling_update:
        errors = _validate_pre_download(rolling.in_place_update_strategy)
        yield from (error.prefix_path("inPlaceUpdateStrategy") for error in errors)


def _count_pods(amount: int | str, replicas: int) -> int | None:
    """Return the number of pods, rounded up, or None if the text is no percentage."""
    if isinstance(amount, int):
        return amount
    if not _PERCENTAGE.fullmatch(amount):
        return None
    return math.ceil(float(amount[:-1]) * min(replicas, MAX_INT32) / 100)


def _validate_pre_download(strategy: _InPlaceStrategy) -> Iterator[Invalid]:
    parallelism = strategy.image_pre_download_parallelism
    if parallelism is not None and not re.fullmatch(r"\+?[0-9]{1,10}", str(parallelism)):
        yield invalid_value("imagePreDownloadParallelism", parallelism, "must be an integer of 0 or more")
    yield from in_range("imagePreDownloadTimeoutSeconds", strategy.image_pre_download_timeout_seconds, 0)
    yield from in_range("imagePreDownloadMinUpdatedReadyPods", strategy.image_pre_download_min_updated_ready_pods, 0)


# --- Advanced StatefulSets --------------------------------------------------------------------------------------------


def _validate_stateful_set(spec: KruiseSpec, rolling: _RollingUpdate) -> Iterator[Invalid]:
    yield from one_of("podManagementPolicy", spec.pod_management_policy, ("OrderedReady", "Parallel"))
    yield from _validate_unavailable("scaleStrategy.maxUnavailable", spec.scale_strategy.max_unavailable, spec)
    yield from validate_retention(spec.persistent_volume_claim_retention_policy)
    for index, ordinals in enumerate(spec.reserve_ordinals):
        if not _is_ordinal_or_range(ordinals):
            yield invalid_value(f"reserveOrdinals[{index}]", ordinals, "must be an ordinal or a range, such as '2-5'")
    if spec.update_strategy.type == "OnDelete" and spec.update_strategy.rolling_update is not None:
        yield forbidden("updateStrategy.rollingUpdate", "may not be specified when strategy `type` is 'OnDelete'")
    has_gate = {"conditionType": "InPlaceUpdateReady"} in spec.template.spec.readiness_gates
    if rolling.pod_update_policy in _IN_PLACE and not has_gate:
        yield required("template.spec.readinessGates", "updates in place need the gate InPlaceUpdateReady")


def _is_ordinal_or_range(ordinals: int | str) -> bool:
    if isinstance(ordinals, int):
        return ordinals >= 0
    ends = _ORDINAL_RANGE.fullmatch(ordinals)
    return ends is not None and int(ends[1]) <= int(ends[2])


def _validate_stateful_set_update(spec: KruiseSpec, rolling: _RollingUpdate) -> Iterator[Invalid]:
    if isinstance(rolling.partition, str):
        yield invalid_value("partition", rolling.partition, "must be an integer")
    yield from in_range("minReadySeconds", rolling.min_ready_seconds, 0, _MAX_MIN_READY_SECONDS)
    yield from _validate_unavailable("maxUnavailable", rolling.max_unavailable, spec)
    if rolling.unordered_update is not None:
        if spec.pod_management_policy != "Parallel":
            yield forbidden("unorderedUpdate", "it needs the podManagementPolicy Parallel")
        yield from _validate_priority("unorderedUpdate.priorityStrategy", rolling.unordered_update.priority_strategy)


def _validate_unavailable(path: str, amount: Amount, spec: KruiseSpec) -> Iterator[Invalid]:
    if amount is None:
        return
    if isinstance(amount, str) and not re.fullmatch(r"[0-9]{1,18}%", amount):
        yield invalid_value(path, amount, _NO_AMOUNT)
    elif (_count_pods(amount, 1) or 0) < 1:
        yield invalid_value(path, amount, "must be at least 1")
    elif amount != 1 and spec.pod_management_policy != "Parallel":
        yield forbidden(path, "any value but 1 needs the podManagementPolicy Parallel")
