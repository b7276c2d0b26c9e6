"""The rules of the workloads whose pods keep running."""

from collections.abc import Iterator
from functools import partial

from scheduler.engine.errors import Invalid
from scheduler.engine.objects.base import Manifest
from scheduler.engine.validation.rules import (
    forbidden,
    invalid_value,
    one_of,
    required,
)
from scheduler.engine.validation.structs.fields import (
    Rules,
    check_amount,
    check_not_negative,
    check_share,
    forbid_fields,
    nest_errors,
)
from scheduler.engine.values.defaults import DEFAULT_DEADLINE_SECONDS
from scheduler.engine.values.syntax import (
    check_dns_label,
)

_ZEROS = (0, "0%")


def _validate_lasting_pods(kind: str, spec: Manifest) -> Iterator[Invalid]:
    pod = spec.get("template", {}).get("spec", {})
    yield from one_of("template.spec.restartPolicy", pod.get("restartPolicy"), ("Always",))
    if "activeDeadlineSeconds" in pod:
        yield forbidden("template.spec.activeDeadlineSeconds", f"activeDeadlineSeconds in {kind} is not Supported")


def _validate_deadline(spec: Manifest) -> Iterator[Invalid]:
    deadline = spec.get("progressDeadlineSeconds", DEFAULT_DEADLINE_SECONDS)
    if deadline <= spec.get("minReadySeconds", 0):
        yield invalid_value("progressDeadlineSeconds", deadline, "must be greater than minReadySeconds")


def _validate_strategy(strategy: Manifest) -> Iterator[Invalid]:
    if strategy.get("type") in ("Recreate", "OnDelete"):
        detail = f"may not be specified when strategy `type` is '{strategy['type']}'"
        yield from forbid_fields(strategy, ["rollingUpdate"], detail)


def _validate_progress(rolling: Manifest) -> Iterator[Invalid]:
    if rolling.get("maxSurge") in _ZEROS and rolling.get("maxUnavailable") in _ZEROS:
        yield invalid_value("maxUnavailable", rolling["maxUnavailable"], "may not be 0 when `maxSurge` is 0")


def _validate_daemon_strategy(strategy: Manifest) -> Iterator[Invalid]:
    if strategy.get("type") == "OnDelete":  # its `rollingUpdate` is ignored
        return
    rolling = {"maxSurge": 0} | strategy.get("rollingUpdate", {})
    rules = Rules(_validate_progress, maxSurge=check_share, maxUnavailable=check_share)
    yield from nest_errors("rollingUpdate", rules.validate(rolling))
    if rolling["maxSurge"] not in _ZEROS and rolling.get("maxUnavailable") not in _ZEROS:
        detail = "may not be set when maxUnavailable is non-zero"
        yield invalid_value("rollingUpdate.maxSurge", rolling["maxSurge"], detail)


def _validate_controller_selector(spec: Manifest) -> Iterator[Invalid]:
    labels = spec.get("template", {}).get("metadata", {}).get("labels", {})
    selector = spec.get("selector", labels)
    if not selector:
        yield required("selector")
    elif not selector.items() <= labels.items():
        yield invalid_value("template.metadata.labels", labels, "`selector` does not match template `labels`")


_RETENTIONS = ("Retain", "Delete")
RULES = {
    "DaemonSetSpec": Rules(partial(_validate_lasting_pods, "DaemonSet")),
    "DaemonSetUpdateStrategy": Rules(_validate_daemon_strategy, type=("RollingUpdate", "OnDelete")),
    "DeploymentSpec": Rules(partial(_validate_lasting_pods, "Deployment"), _validate_deadline),
    "DeploymentStrategy": Rules(_validate_strategy, type=("RollingUpdate", "Recreate")),
    "ReplicaSetSpec": Rules(partial(_validate_lasting_pods, "ReplicaSet")),
    "ReplicationControllerSpec": Rules(
        partial(_validate_lasting_pods, "ReplicationController"),
        _validate_controller_selector,
        replicas=check_not_negative,
        minReadySeconds=check_not_negative,
    ),
    "RollingUpdateDeployment": Rules(_validate_progress, maxSurge=check_amount, maxUnavailable=check_share),
    "RollingUpdateStatefulSetStrategy": Rules(maxUnavailable=check_share),
    "StatefulSetPersistentVolumeClaimRetentionPolicy": Rules(whenDeleted=_RETENTIONS, whenScaled=_RETENTIONS),
    "StatefulSetSpec": Rules(
        partial(_validate_lasting_pods, "StatefulSet"),
        podManagementPolicy=("OrderedReady", "Parallel"),
        serviceName=check_dns_label,
    ),
    "StatefulSetUpdateStrategy": Rules(_validate_strategy, type=("RollingUpdate", "OnDelete")),
}
