"""The rules of budgets, autoscalers, quotas, LimitRanges, RuntimeClasses and Nodes."""

import re
from collections.abc import Iterator
from functools import partial
from itertools import combinations

import msgspec

from scheduler.engine.errors import Invalid
from scheduler.engine.objects import Toleration
from scheduler.engine.objects.base import Manifest
from scheduler.engine.validation.metadata import validate_labels
from scheduler.engine.validation.pods import validate_toleration
from scheduler.engine.validation.resources import validate_container_resource_name, validate_resource_list
from scheduler.engine.validation.rules import (
    check_syntax,
    forbidden,
    invalid_value,
    one_of,
    required,
    unique,
)
from scheduler.engine.validation.structs.fields import (
    Complaints,
    Rules,
    check_cidr,
    check_not_negative,
    check_positive,
    check_share,
    forbid_fields,
    nest_errors,
    require_distinct,
    require_one,
)
from scheduler.engine.values.quantity import parse
from scheduler.engine.values.syntax import (
    check_dns_label,
    check_path_segment,
    check_qualified_name,
)

_METRIC_TYPES = ("ContainerResource", "External", "Object", "Pods", "Resource")
_LIMIT_ORDER = ("min", "defaultRequest", "default", "max")
_SCOPES = (
    "BestEffort", "CrossNamespacePodAffinity", "NotBestEffort", "NotTerminating", "PriorityClass", "Terminating",
    "VolumeAttributesClass",
)  # fmt: skip
_POD_QUOTA = re.compile(r"pods|((requests|limits)\.)?(cpu|memory)")
_OBJECT_COUNTS = (
    "configmaps", "persistentvolumeclaims", "replicationcontrollers", "resourcequotas", "secrets", "services",
    "services.loadbalancers", "services.nodeports",
)  # fmt: skip
_OTHER_QUOTA = re.compile(
    r"((requests|limits)\.)?ephemeral-storage|(requests\.)?hugepages-.*|requests\.storage|"
    + "|".join(map(re.escape, _OBJECT_COUNTS))
)
_WINDOW_SECONDS, _PERIOD_SECONDS = range(3_601), range(1, 1_801)


def _validate_budget(spec: Manifest) -> Iterator[Invalid]:
    if "minAvailable" in spec:
        yield from forbid_fields(spec, ["maxUnavailable"], "minAvailable and maxUnavailable cannot be both set")


def _validate_autoscaler(spec: Manifest) -> Iterator[Invalid]:
    least, most = spec.get("minReplicas", 1), spec.get("maxReplicas", 0)
    if most < max(least, 1):
        yield invalid_value("maxReplicas", most, "must be greater than or equal to `minReplicas` and 1")
    if least == 0 and not any(metric.get("type") in ("Object", "External") for metric in spec.get("metrics", ())):
        yield invalid_value("minReplicas", least, "scaling to zero needs an Object or External metric")
    target = spec["scaleTargetRef"]
    version = target.get("apiVersion", "")
    has_group = "/" in version and not version.startswith("/")
    if not has_group and version.count("/") < 2 and target.get("kind") != "ReplicationController":
        yield invalid_value("scaleTargetRef.apiVersion", version, "apiVersion must specify API group")


def _check_group_version(version: str) -> Complaints:
    return [f"unexpected GroupVersion string: {version}"] if version.count("/") > 1 else []


def _validate_scaling_rules(rules: Manifest) -> Iterator[Invalid]:
    if rules.get("policies") == []:  # absent ones get defaults
        yield required("policies", "must specify at least one Policy")


def _validate_object_metric(source: Manifest) -> Iterator[Invalid]:
    if not source["target"].keys() & {"value", "averageValue"}:
        yield required("target.averageValue", "must set either a target value or averageValue")


def _validate_container_metric(source: Manifest) -> Iterator[Invalid]:
    if "name" in source:
        yield from validate_container_resource_name("name", source["name"])


def _validate_metric(metric: Manifest) -> Iterator[Invalid]:
    metric_type = metric.get("type", "")
    source = metric_type[:1].lower() + metric_type[1:]
    if metric_type in _METRIC_TYPES and source not in metric:
        yield required(source)
    else:
        yield from require_one(metric.keys() - {"type"}, "metric source")


def _validate_target(names: tuple[str, ...], source: Manifest) -> Iterator[Invalid]:
    return nest_errors("target", require_one(source["target"].keys() & names, "target value"))


def _validate_quota(spec: Manifest) -> Iterator[Invalid]:
    expressions = spec.get("scopeSelector", {}).get("matchExpressions", ())
    selected = {expression.get("scopeName") for expression in expressions}
    listed = set(spec.get("scopes", ()))
    is_for_pods = bool((selected | listed) - {"VolumeAttributesClass"})
    for name, amount in spec.get("hard", {}).items():
        yield from check_syntax(f"hard[{name}]", name, _check_counted_resource)
        if is_for_pods and _OTHER_QUOTA.fullmatch(name):
            yield invalid_value(f"hard[{name}]", name, "the quota's scope does not apply to it")
        if name in ("pods", *_OBJECT_COUNTS) and parse(amount).denominator != 1:
            yield invalid_value(f"hard[{name}]", amount, "must be an integer")
    for path, scopes in (("scopes", listed), ("scopeSelector", selected)):
        if any(f"Not{scope}" in scopes for scope in scopes):
            yield forbidden(path, "conflicting scopes")


def _validate_scope(expression: Manifest) -> Iterator[Invalid]:
    has_names = expression.get("scopeName") in ("PriorityClass", "VolumeAttributesClass")
    operator = expression.get("operator")
    yield from one_of("operator", operator, ("In", "NotIn", "Exists", "DoesNotExist") if has_names else ("Exists",))
    if (operator in ("In", "NotIn")) != ("values" in expression):
        yield forbidden("values", "must be set exactly when `operator` is 'In' or 'NotIn'")


def _validate_limits(item: Manifest) -> Iterator[Invalid]:
    limit_type = item.get("type", "")
    if "/" not in limit_type:
        yield from one_of("type", limit_type, ("Container", "PersistentVolumeClaim", "Pod"))
    if limit_type == "Pod":
        yield from forbid_fields(item, ("default", "defaultRequest"), "may not be specified when `type` is 'Pod'")
    if limit_type == "PersistentVolumeClaim" and "storage" not in item.get("min", {}) | item.get("max", {}):
        yield required("max[storage]", "or else min[storage]")
    for field in (*_LIMIT_ORDER, "maxLimitRequestRatio"):
        for name in item.get(field, ()):
            if limit_type in ("Container", "Pod"):
                yield from validate_container_resource_name(field, name)
            elif name != "storage":
                yield from check_syntax(field, name, _check_counted_resource)


def _check_counted_resource(name: str) -> Complaints:
    is_known = "/" in name or _POD_QUOTA.fullmatch(name) or _OTHER_QUOTA.fullmatch(name)
    return check_qualified_name(name) if is_known else ["must be a standard resource, or have a domain"]


def _validate_limit_order(item: Manifest) -> Iterator[Invalid]:
    for lower, upper in combinations(_LIMIT_ORDER, 2):
        for name, amount in item.get(lower, {}).items():
            if parse(amount) > parse(item.get(upper, {}).get(name, amount)):
                yield invalid_value(f"{lower}[{name}]", amount, f"must not be greater than `{upper}`")
    for name, ratio in item.get("maxLimitRequestRatio", {}).items():
        least, most = (parse(item.get(bound, {}).get(name)) for bound in ("min", "max"))
        if parse(ratio) < 1 or 0 < most < parse(ratio) * least:
            yield invalid_value(f"maxLimitRequestRatio[{name}]", ratio, "must be between 1 and max/min")


def _validate_runtime_class(runtime: Manifest) -> Iterator[Invalid]:
    overhead, scheduling = runtime.get("overhead", {}), runtime.get("scheduling", {})
    yield from validate_resource_list("overhead", overhead.get("podFixed"), validate_container_resource_name)
    yield from validate_labels("scheduling.nodeSelector", scheduling.get("nodeSelector"))
    yield from unique("scheduling.tolerations", scheduling.get("tolerations", ()))
    for index, toleration in enumerate(scheduling.get("tolerations", ())):
        yield from validate_toleration(f"scheduling.tolerations[{index}]", msgspec.convert(toleration, Toleration))


_validate_resource_target = partial(_validate_target, ("averageUtilization", "averageValue"))
RULES = {
    "ContainerResourceMetricSource": Rules(
        _validate_resource_target, _validate_container_metric, needs="name container", container=check_dns_label
    ),
    "CrossVersionObjectReference": Rules(
        needs="kind name", apiVersion=_check_group_version, kind=check_path_segment, name=check_path_segment
    ),
    "ExternalMetricSource": Rules(partial(_validate_target, ("value", "averageValue"))),
    "HPAScalingPolicy": Rules(
        needs="type value periodSeconds", type=("Percent", "Pods"), value=check_positive, periodSeconds=_PERIOD_SECONDS
    ),
    "HPAScalingRules": Rules(
        _validate_scaling_rules, stabilizationWindowSeconds=_WINDOW_SECONDS, selectPolicy=("Disabled", "Max", "Min")
    ),
    "HorizontalPodAutoscalerSpec": Rules(
        _validate_autoscaler, minReplicas=check_not_negative, targetCPUUtilizationPercentage=check_positive
    ),
    "LimitRangeItem": Rules(_validate_limits, _validate_limit_order, needs="type", type=check_qualified_name),
    "LimitRangeSpec": Rules(partial(require_distinct, name="limits", key="type")),
    "MetricIdentifier": Rules(needs="name", name=check_path_segment),
    "MetricSpec": Rules(_validate_metric, needs="type", type=_METRIC_TYPES),
    "MetricTarget": Rules(
        needs="type",
        type=("AverageValue", "Utilization", "Value"),
        value=check_positive,
        averageValue=check_positive,
        averageUtilization=check_positive,
    ),
    "NodeSpec": Rules(podCIDR=check_cidr, podCIDRs=check_cidr),
    "ObjectMetricSource": Rules(_validate_object_metric),
    "PodDisruptionBudgetSpec": Rules(
        _validate_budget,
        minAvailable=check_share,
        maxUnavailable=check_share,
        unhealthyPodEvictionPolicy=("AlwaysAllow", "IfHealthyBudget"),
    ),
    "PodsMetricSource": Rules(partial(_validate_target, ("averageValue",))),
    "ResourceMetricSource": Rules(_validate_resource_target, needs="name"),
    "ResourceQuotaSpec": Rules(_validate_quota, scopes=_SCOPES),
    "RuntimeClass": Rules(_validate_runtime_class, needs="handler", handler=check_dns_label),
    "ScopedResourceSelectorRequirement": Rules(_validate_scope, needs="scopeName operator", scopeName=_SCOPES),
}
